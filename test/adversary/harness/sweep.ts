/** Sweeps one target: runs its scenarios, plans the deviations, runs all or a seeded sample, and reports. */
import { type Case, formatCase, parseCase } from "./deviation.ts";
import type { Violation } from "./invariants.ts";
import { type Plan, planOf } from "./plan.ts";
import { type Played, play } from "./play.ts";
import { catalogueOf } from "./schemas.ts";
import { type Selection, selected } from "./selection.ts";
import type { Target } from "./target.ts";

export interface SweepOptions extends Selection {
	/** Asked before each deviation; true ends the sweep. */
	readonly isOutOfTime?: (() => boolean) | undefined;
	readonly onFinding?: ((finding: Finding) => void) | undefined;
}

export interface Finding {
	readonly case: string;
	readonly violations: readonly Violation[];
}

export interface Report extends Omit<Plan, "candidates"> {
	/** Every case with one deviation, whether it ran or not. */
	readonly cases: readonly Case[];
	readonly runs: number;
	/** Runs in which a deviation found no message to act on. */
	readonly idleRuns: number;
	readonly findings: readonly Finding[];
}

export function sweep<Message>(target: Target<Message>, options: SweepOptions = {}): Report {
	const catalogue = catalogueOf(target.schemas);
	const findings: Finding[] = [];
	let runs = 0;
	let idleRuns = 0;
	const run = (one: Case): Played<Message> => {
		const played = play(target, catalogue, one);
		runs++;
		if (!played.adversary.hasActed) idleRuns++;
		if (played.violations.length > 0) {
			const finding = { case: formatCase(one), violations: played.violations };
			findings.push(finding);
			options.onFinding?.(finding);
		}
		return played;
	};
	const baselines = target.scenarios.flatMap(({ name, coalitions }) =>
		coalitions.map((cheaters) => run({ scenario: name, cheaters, deviations: [] })),
	);
	const { candidates, ...plan } = planOf(target, catalogue, baselines);
	for (const one of selected(candidates, options)) {
		if (options.isOutOfTime?.()) break;
		run(one);
	}
	return {
		...plan,
		runs,
		idleRuns,
		findings,
		get cases() {
			return candidates.filter((one) => one.isPossible()).map((one) => one.case);
		},
	};
}

/** Runs one case by its name, as a finding prints it. */
export function playCase<Message>(target: Target<Message>, name: string): Played<Message> {
	return play(target, catalogueOf(target.schemas), parseCase(name));
}

/** The first violation of a finding, and the command that reproduces it. */
export function describeFinding(targetName: string, finding: Finding): string {
	const { invariant, detail } = finding.violations[0] as Violation;
	return `${invariant}: ${detail}\n  npm run bench -- adversary --targets ${targetName} --case ${finding.case}`;
}
