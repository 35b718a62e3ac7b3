/**
 * The privacy cost of a training job's rounds: the events that a participant charges to its ledger, and the
 * slack that is charged to delta. src/privacy/README.md derives each.
 */

import { AlthingError } from "#crypto/error.ts";
import type { ContributionFacts, RoundCharge, TotalCharge } from "#src/jobs/charges.ts";
import { sampleTailOver } from "#src/jobs/kernel/recordReach.ts";
import { sampleSlack } from "#src/jobs/kernel/sampleSlack.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { composed, type PrivacyEvent, selfComposed } from "#src/privacy/accounting/events.ts";
import { eventKey } from "#src/privacy/budget/spending.ts";
import { organizationCosts } from "#src/privacy/budget/units.ts";
import { slackDelta } from "#src/privacy/noiseShares.ts";
import { releaseEvent, sitesOf } from "#src/privacy/planning/severalSites.ts";
import {
	DELTA_RESERVE,
	MAX_SAMPLER_DISTANCE,
	slackEpsilon,
	TABLE_SAMPLER_DISTANCE,
} from "#src/privacy/slack.ts";
import { ROUNDING_TAIL } from "#src/privacy/stochasticRounding.ts";
import { isFinalEvaluation } from "../evaluation/evaluationBudget.ts";
import { finalCharges } from "../evaluation/finalEvaluation.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { levelOf } from "../job/noiseSchedule.ts";
import { isClientLevel, recordRate } from "../job/privacyChoice.ts";
import { usesAllRecords } from "../job/statisticsChoice.ts";
import { validatesInputs } from "../robustness/robustnessChoice.ts";
import { expectedBatchOf } from "./declaredBatch.ts";
import { REPORTED_INTEGERS, type ReportPlan, reportEvent } from "./lossReports.ts";
import { PROOF_DISTANCE, PROOF_TAIL } from "./noise/sharedNoiseBound.ts";
import { evaluatesCurve } from "./plan.ts";
import type { TrainingPlan } from "./trainingPlan.ts";

/**
 * Returns the charges that a participant must record before it sends its contribution; none without privacy.
 */
export function trainingCharges(
	spec: ResolvedJobSpec,
	plan: TrainingPlan,
	who: Participation,
	facts: ContributionFacts,
): RoundCharge[] {
	const { privacy } = spec;
	if (privacy.mechanism === "none") return [];
	const { round, level } = facts;
	if (isFinalEvaluation(spec.training, round))
		return finalCharges(privacy, plan.final!, who, facts.samplerDistance);
	const slack = { samplerDistance: facts.samplerDistance, epsilon: slackEpsilon(privacy.epsilon) };
	const sites = sitesOf(privacy);
	const ofNoise = noiseSlack(spec, plan, who, { ...slack, level });
	const extraDelta = withTails(ofNoise, spec, plan);
	const train = {
		partition: "train" as const,
		event: trainingEvent(spec, plan, facts),
		extraDelta,
		// A cycle's participations are charged in one round but also affect later ones.
		...(isShownBeforeVote(spec, plan) || plan.correlation !== undefined ? { standing: true } : {}),
	};
	const evaluation = evaluates(spec, plan, round) ? evaluationEvent(spec, plan, level) : undefined;
	if (isClientLevel(spec)) {
		const event = evaluation === undefined ? train.event : composed(train.event, evaluation);
		return organizationCosts(event).map((cost) => ({ ...cost, extraDelta }));
	}
	if (usesAllRecords(spec)) return [train, { ...train, partition: "heldOut" }];
	// With `sitesPerPerson` above 1, the update's charge counts toward both partitions, so it already covers the tails.
	const heldOut = { partition: "heldOut" as const, extraDelta: sites > 1 ? ofNoise : extraDelta };
	const evaluations = evaluation === undefined ? [] : [{ ...heldOut, event: evaluation }];
	return [train, ...evaluations, ...reportCharges(plan, slack)];
}

/** Returns the delta that the inexact noise of one round adds at an epsilon. */
function noiseSlack(
	{ privacy }: ResolvedJobSpec,
	plan: TrainingPlan,
	who: Participation,
	{ level, ...slack }: Pick<ContributionFacts, "level" | "samplerDistance"> & { readonly epsilon: number },
): number {
	const { parameterSigma, metricSigma } = plan.noise[level]!;
	return privacy.mechanism === "distributed_gaussian"
		? narrowingSlack(plan, who, slack.epsilon) +
				slackDelta({
					...slack,
					samplerDistance: slack.samplerDistance * drawsPerShare(plan),
					sigmaLocal: parameterSigma,
					length: plan.length,
					maximumContributors: who.participants,
				})
		: slackDelta({
				...slack,
				sigmaLocal: metricSigma,
				length: (plan.length + (plan.publicValues ?? 0)) * plan.localSteps * sitesOf(privacy),
				maximumContributors: 1,
			});
}

/**
 * The sum of shares that were rounded one by one can be simulated from their exact sum, up to the distance that the same
 * shares would have from a single Gaussian on the narrow grid (release/narrow/README.md).
 */
function narrowingSlack({ narrow, length }: TrainingPlan, who: Participation, epsilon: number): number {
	if (narrow?.kind !== "noised") return 0;
	const shares = { sigmaLocal: narrow.shareUnits, maximumContributors: who.participants };
	return slackDelta({ ...shares, length, samplerDistance: 0, epsilon });
}

/** A share may be drawn in two parts. */
function drawsPerShare({ shareCounts }: TrainingPlan): number {
	return shareCounts === undefined ? 1 : 2;
}

/**
 * Adds to `delta` the probability that one round's update exceeds its sensitivity, at any of a person's
 * participants.
 */
function withTails(delta: number, spec: ResolvedJobSpec, plan: TrainingPlan): number {
	const sites = sitesOf(spec.privacy);
	if (spec.privacy.mechanism === "site_gaussian") return delta + sampleTailOver(sites) * plan.localSteps;
	const rounding = plan.compression === undefined ? 0 : ROUNDING_TAIL;
	const proof = validatesInputs(spec) ? PROOF_TAIL : 0;
	return delta + sampleTailOver(sites) + sites * rounding + sites * proof;
}

/** Returns the tails of all rounds. */
function tailsOfJob(spec: ResolvedJobSpec, plan: TrainingPlan): number {
	return spec.training.rounds * withTails(0, spec, plan);
}

/**
 * Returns the slack that the job's own guarantee needs, over all rounds. Its charges are larger: they hold at an account's
 * epsilon, and have the fixed tails on which all builds agree.
 * @param epsilon of a guarantee that includes the job, in place of its own
 */
export function ownSlack(
	spec: ResolvedJobSpec,
	plan: TrainingPlan,
	who: Participation,
	epsilon?: number,
): number {
	const { privacy, training } = spec;
	if (privacy.mechanism === "none") return 0;
	const slack = { samplerDistance: TABLE_SAMPLER_DISTANCE, epsilon: epsilon ?? privacy.epsilon };
	const [sites, factor] = [sitesOf(privacy), 1 + Math.exp(slack.epsilon)];
	const isShared = privacy.mechanism === "distributed_gaussian";

	const batch = isShared ? expectedBatchOf(spec, plan) : training.localBatch;
	const samples = isClientLevel(spec)
		? 0
		: Math.max(1, plan.localSteps) * sampleSlack(batch, recordRate(privacy));
	const rounding = isShared && plan.compression !== undefined ? ROUNDING_TAIL : 0;
	const proof = isShared && validatesInputs(spec) ? factor * PROOF_DISTANCE : 0;
	const noise = Math.max(...plan.noise.map((_, level) => noiseSlack(spec, plan, who, { ...slack, level })));
	const ofUpdates = training.rounds * (noise + sites * (samples + rounding + proof));

	const [report] = reportCharges(plan, slack);
	const [final] = plan.final ? finalCharges(privacy, plan.final, who, slack.samplerDistance) : [];
	const ofFinal = ((final?.extraDelta ?? 0) * factor) / (1 + Math.exp(slackEpsilon(privacy.epsilon)));
	const ofTests = training.rounds * (report?.extraDelta ?? 0) + ofFinal;

	// The learning curve is a part of the updates' vectors.
	if (sites > 1 || isClientLevel(spec) || usesAllRecords(spec)) return ofUpdates + ofTests;
	return Math.max(ofUpdates, plan.evaluations * (noise + proof) + ofTests);
}

/**
 * Refuses a job whose sampler slack would not fit delta. The slack is multiplied by e^epsilon, so above an
 * epsilon of about 40 the ledger would refuse the job's rounds. A job for persons must also have room for its tails.
 * Stored jobs pass through here too, so a stricter rule belongs in {@link ownSlack}, which only admission checks.
 * @throws AlthingError `job.invalid`
 */
export function requireNegligibleSlack(spec: ResolvedJobSpec, plan: TrainingPlan, who: Participation): void {
	const { privacy, training } = spec;
	if (privacy.mechanism === "none") return;
	const tails = privacy.unit === "person" ? tailsOfJob(spec, plan) : 0;
	if (tails > DELTA_RESERVE * privacy.delta)
		throw new AlthingError(
			"job.invalid",
			`A delta of ${privacy.delta} cannot be guaranteed over this many steps. Rare events, such as an oversized sample, add ${tails.toPrecision(2)}, and at most a hundredth of delta is reserved for them. Raise privacy.delta, or train for fewer steps.`,
			{ tails },
		);
	const values = training.rounds * Math.max(1, plan.localSteps) * plan.length;
	// A stored job may not have split its shares, so only `ownSlack` counts the second draw of a split one.
	const samplers = privacy.mechanism === "distributed_gaussian" ? who.participants : sitesOf(privacy);
	const slack = (1 + Math.exp(privacy.epsilon)) * values * samplers * MAX_SAMPLER_DISTANCE;
	if (slack + tails <= DELTA_RESERVE * privacy.delta) return;
	throw new AlthingError(
		"job.invalid",
		`At epsilon ${privacy.epsilon}, a delta of ${privacy.delta} cannot be guaranteed. The noise sampler's error adds ${slack.toPrecision(2)}, and at most a hundredth of delta is reserved for it. Lower epsilon or raise delta.`,
		{ slack },
	);
}

/**
 * Whether part of the update is revealed before the vote on survivors, even in an attempt that fails.
 * Plaintext aggregation reveals all of it; input validation reveals projections or a length class.
 */
function isShownBeforeVote(spec: ResolvedJobSpec, plan: TrainingPlan): boolean {
	// With distributed noise, validation reveals only that the vector is within the bound, as every honest one
	// is.
	const isTold = validatesInputs(spec) && spec.privacy.mechanism !== "distributed_gaussian";
	return plan.publicValues !== undefined || isTold;
}

/** A report is public as soon as it is sent, whatever happens to the sum, so its charge is never refunded. */
export function reportCharges(
	{ report }: { readonly report?: ReportPlan | undefined },
	slack: { readonly samplerDistance: number; readonly epsilon: number },
): RoundCharge[] {
	if (report === undefined) return [];
	const extraDelta = slackDelta({
		...slack,
		sigmaLocal: report.sigma,
		length: REPORTED_INTEGERS * sitesOf(report),
		maximumContributors: 1,
	});
	return [{ partition: "heldOut", event: reportEvent(report), extraDelta, standing: true }];
}

/**
 * Returns the cost of all rounds, to check whether a job fits a budget. With adaptive noise it assumes an
 * even run. Other runs cost the same under the job's filter, but an account's filter may weigh them
 * differently.
 */
export function totalCharges(spec: ResolvedJobSpec, plan: TrainingPlan): TotalCharge[] {
	if (spec.privacy.mechanism === "none") return [];
	const { rounds } = spec.training;
	const separation = plan.correlation?.minimumSeparation;
	const training = new EventCounts();
	const evaluation = new EventCounts();
	for (let round = 0; round < rounds; round++) {
		const level = levelOf(round, rounds, plan.noise.length);
		const newCycles = separation !== undefined && round % separation === 0 ? 1 : 0;
		training.add(`${level}/${newCycles}`, () => trainingEvent(spec, plan, { level, newCycles }));
		if (evaluates(spec, plan, round)) evaluation.add(`${level}`, () => evaluationEvent(spec, plan, level));
	}
	const { final } = plan;
	if (final !== undefined)
		evaluation.add("final", () => releaseEvent(spec.privacy, 1, final.noiseMultiplier));
	// Tails grow with a person's participants, and could use up the account's reserve before the job ends.
	const tails = sitesOf(spec.privacy) > 1 && { extraDelta: tailsOfJob(spec, plan) };
	if (isClientLevel(spec)) return organizationCosts(composed(...training.events(), ...evaluation.events()));
	if (usesAllRecords(spec)) {
		const event = composed(...training.events(), ...evaluation.events());
		return [
			{ partition: "train", event, ...tails },
			{ partition: "heldOut", event, ...tails },
		];
	}
	const reports = plan.report === undefined ? [] : [selfComposed(reportEvent(plan.report), rounds)];
	return [
		{ partition: "train", event: composed(...training.events()), ...tails },
		{ partition: "heldOut", event: composed(...evaluation.events(), ...reports) },
	];
}

/** Counts identical events across rounds. */
class EventCounts {
	readonly #counts = new Map<string, { readonly event: PrivacyEvent; count: number }>();

	add(key: string, eventOf: () => PrivacyEvent): void {
		const known = this.#counts.get(key);
		if (known === undefined) this.#counts.set(key, { event: eventOf(), count: 1 });
		else known.count += 1;
	}

	events(): PrivacyEvent[] {
		return [...this.#counts.values()].map(({ event, count }) => selfComposed(event, count));
	}
}

/** Returns the privacy event of a round's update, for one training record or person, or for the organization. */
export function trainingEvent(
	spec: ResolvedJobSpec,
	plan: TrainingPlan,
	{ level, newCycles }: Pick<ContributionFacts, "level" | "newCycles">,
): PrivacyEvent {
	const { privacy } = spec;
	if (privacy.mechanism === "none") return composed();
	const { noiseMultiplier } = plan.noise[level]!;
	const unsampled = () => releaseEvent(privacy, 1, noiseMultiplier);
	if (isClientLevel(spec)) return unsampled();
	if (plan.correlation !== undefined) return selfComposed(unsampled(), newCycles);
	const step = releaseEvent(privacy, recordRate(privacy), noiseMultiplier);
	return plan.localSteps > 0 ? selfComposed(step, plan.localSteps) : step;
}

/** Infers the adaptive noise level of a round from its charges; undefined if none matches. */
export function levelCharged(
	spec: ResolvedJobSpec,
	plan: TrainingPlan,
	charges: readonly Pick<RoundCharge, "partition" | "event">[],
): number | undefined {
	const update = charges.find(({ partition }) => partition === "train");
	if (update === undefined) return undefined;
	const key = eventKey(update.event);
	const level = plan.noise.findIndex(
		(_, index) => eventKey(trainingEvent(spec, plan, { level: index, newCycles: 0 })) === key,
	);
	return level < 0 ? undefined : level;
}

/** Returns the privacy event of a round's evaluation, for one test record or person, or for the organization. */
function evaluationEvent({ privacy }: ResolvedJobSpec, plan: TrainingPlan, level: number): PrivacyEvent {
	return releaseEvent(privacy, 1, plan.noise[level]!.evaluationMultiplier);
}

/** Whether a round releases an evaluation. In gossip, evaluations stay at each node. */
function evaluates(spec: ResolvedJobSpec, plan: TrainingPlan, round: number): boolean {
	return spec.training.schedule !== "gossip" && evaluatesCurve(spec, plan, round);
}
