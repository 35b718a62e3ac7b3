/**
 * An empirical audit of training. Canaries pass through the production code path: Poisson sampling,
 * clipping, encoding, each participant's noise share, the modular sum and the release. An attacker who knows
 * everything except the inclusion coins then guesses which canaries were present.
 */

import { AlthingError } from "#crypto/error.ts";
import { composed, type PrivacyEvent, selfComposed } from "../../privacy/accounting/events.ts";
import type { ResolvedJobSpec } from "../../techniques/training/job/jobSpec.ts";
import type { SharedNoise } from "../../techniques/training/job/privacyChoice.ts";
import { trainingEvent } from "../../techniques/training/plan/charges.ts";
import { noiseLevelOf } from "../../techniques/training/plan/plan.ts";
import type { TrainingPlan } from "../../techniques/training/plan/trainingPlan.ts";
import { attackModel, attackSums } from "./attacks.ts";
import type { Canaries } from "./canaries.ts";
import type { Trial } from "./trialRounds.ts";
import { type AuditClaim, judgeScores, type Verdict } from "./verdict.ts";

export interface TrainingRun extends Trial {
	readonly canaries: Canaries;
	/**
	 * The attacker's view: every round's sum (the default, and the strongest that the claim covers), or only
	 * the final model, in which example canaries are scored by their loss.
	 */
	readonly attacker?: "sums" | "model";
}

export interface TrainingAudit extends Verdict {
	readonly rounds: number;
}

/**
 * Returns the privacy event charged for `rounds` rounds of the plan.
 * @throws AlthingError `audit.nothing_claimed` without privacy, `audit.unsupported` with adaptive noise
 */
export function claimOf(spec: ResolvedJobSpec, plan: TrainingPlan, rounds: number): AuditClaim {
	if (spec.privacy.mechanism === "none") {
		throw new AlthingError(
			"audit.nothing_claimed",
			"The job has no privacy mechanism, so there is no claim to audit. Set privacy.mechanism to distributed_gaussian.",
		);
	}
	if (plan.allocation !== undefined) {
		throw new AlthingError(
			"audit.unsupported",
			"A job with adaptive noise has no fixed composition to audit. Audit it with privacy.noiseSchedule geometric and the same noiseRatio.",
		);
	}
	const counts = new Map<string, { event: PrivacyEvent; count: number }>();
	for (let round = 0; round < rounds; round++) {
		const level = noiseLevelOf(plan, round, spec.training.rounds, {});
		const event = trainingEvent(spec, plan, { level, newCycles: 1 });
		const key = JSON.stringify(event);
		counts.set(key, { event, count: (counts.get(key)?.count ?? 0) + 1 });
	}
	const events = [...counts.values()].map(({ event, count }) => selfComposed(event, count));
	return { event: composed(...events), delta: spec.privacy.delta };
}

/**
 * Trains with canaries and audits the claim.
 * @param significance the probability of reporting a violation for a sound run, in (0, 1)
 * @throws AlthingError `audit.unsupported` for a mechanism whose rounds this attacker cannot read, and any
 *   training error
 */
export async function auditTraining(
	run: TrainingRun,
	claim: AuditClaim,
	significance: number,
): Promise<TrainingAudit> {
	const { canaries, rounds, attacker = "sums" } = run;
	const privacy = requireSupported(run.spec);
	const { sampledShare, ...scores } = await (attacker === "sums"
		? attackSums(run, privacy, canaries)
		: attackModel(run, privacy, canaries));

	const design = { significance, sampledShare, areIndependent: attacker === "sums" };
	return { ...judgeScores(scores, claim, design), rounds };
}

/**
 * Returns the job's privacy settings, if the attack supports the job.
 * @throws AlthingError `audit.unsupported`
 */
function requireSupported({ privacy, compression }: ResolvedJobSpec): SharedNoise {
	const refuse = (what: string): never => {
		throw new AlthingError(
			"audit.unsupported",
			`The canary audit requires distributed_gaussian with unit record or person, flat or automatic clipping and independent noise. This job has ${what}.`,
		);
	};
	if (privacy.mechanism !== "distributed_gaussian") return refuse(`mechanism ${privacy.mechanism}`);
	if (compression !== undefined) return refuse("compression");
	if (privacy.unit === "client") return refuse(`unit ${privacy.unit}`);
	if (privacy.correlation !== "none") return refuse(`${privacy.correlation} noise`);
	const { clipping } = privacy;
	if (clipping !== "flat" && clipping !== "automatic") return refuse(`${clipping} clipping`);
	return privacy;
}
