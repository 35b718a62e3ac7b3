/**
 * The requirements that each robustness mode places on a job's participants, and the headroom that it needs
 * in the plan.
 */

import { AlthingError } from "#crypto/error.ts";
import { howToAmend } from "#src/jobs/charterRule.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { requireChoiceFits } from "../robustness/robustAggregate.ts";
import { clearChoiceOf, validatesInputs } from "../robustness/robustnessChoice.ts";
import { rootDataOf } from "./rootData.ts";

/**
 * Encodings leave room for at least this many participants, so that no norm that validation must distinguish
 * wraps.
 */
export const VALIDATION_ROOM = 64;

/** Every participant verifies every statement, and the coordinator holds all inputs until then. */
const MAX_VALIDATED = 128;

/**
 * Refuses a job with too many participants for input validation. Also refuses a buffer that corrupt
 * participants could stall forever: ready participants are asked again, and no certificate excludes them.
 * @throws AlthingError `job.invalid`
 */
export function requireValidatable(
	spec: Pick<ResolvedJobSpec, "robustness" | "training" | "aggregation">,
	{ participants, corruption, minimumSurvivors }: Participation,
): void {
	if (!validatesInputs(spec)) return;
	// Where the charter assumes no corrupt member, one that cheats may stop the job.
	const mayStall = spec.aggregation.assumedCorrupt !== undefined;
	if (spec.training.schedule === "buffered" && !mayStall && participants - corruption < minimumSurvivors) {
		const least = minimumSurvivors + corruption;
		throw new AlthingError(
			"job.invalid",
			`training.bufferSize ${participants} leaves fewer than the ${minimumSurvivors} contributions that a sum needs if ${corruption} exceed the norm bound. Either raise it to ${least}, lower aggregation.minimumSurvivors, or set robustness.mode none.`,
			{ participants, corruption, minimumSurvivors },
		);
	}
	if (participants <= MAX_VALIDATED) return;
	throw new AlthingError(
		"job.invalid",
		`robustness.mode ${spec.robustness?.mode} supports at most ${MAX_VALIDATED} contributors per round, not ${participants}. Every participant counts, even with selection. Set robustness.mode none, which uses a plain mean that a single participant can corrupt.`,
		{ participants },
	);
}

/**
 * Refuses a `reputation` job with too few participants to identify or exclude its attackers.
 * @throws AlthingError `job.invalid`
 */
export function requireReputable(
	spec: Pick<ResolvedJobSpec, "robustness">,
	{ participants, minimumSurvivors }: Participation,
): void {
	if (spec.robustness?.mode !== "reputation") return;
	const { attackers } = spec.robustness;
	const refuse = (why: string): never => {
		throw new AlthingError(
			"job.invalid",
			`robustness.mode reputation against ${attackers} attackers ${why}`,
			{ participants, minimumSurvivors, attackers },
		);
	};
	if (participants <= 2 * attackers)
		refuse(
			`needs ${2 * attackers + 1} participants, not ${participants}. Lower robustness.attackers or use norm_bound.`,
		);
	if (participants - attackers < minimumSurvivors)
		refuse(
			`may leave ${participants - attackers} of ${participants} participants, fewer than the ${minimumSurvivors} that a sum needs. Lower aggregation.minimumSurvivors or the charter's fraction. ${howToAmend("minimumSurvivorFraction")}`,
		);
}

/**
 * Returns the number of values that each participant reveals under plaintext aggregation: its update, plus
 * the root update for `trust_score`.
 * @throws AlthingError `robustness.too_many_attackers` if the rule cannot tolerate the attackers among the
 *   fewest survivors; `job.invalid` or `data.*` for root records that do not fit the schema
 */
export function publicValuesOf(
	spec: ResolvedJobSpec,
	updateLength: number,
	who: Participation,
): number | undefined {
	const choice = clearChoiceOf(spec);
	if (choice === undefined) return undefined;
	requireChoiceFits(choice, who.minimumSurvivors);
	if (choice.rule !== "trust_score") return updateLength;
	rootDataOf(choice, spec.data.description);
	return 2 * updateLength;
}
