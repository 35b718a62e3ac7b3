/** Says in plain words what a federation's rules allow, and what a member gives up under them. */
import type { Rules } from "#protocols/federation/charter/rules.ts";

export interface Terms {
	readonly allows: readonly string[];
	readonly givesUp: readonly string[];
}

export function allowsExactResults({ privacyFloor }: Rules): boolean {
	const { requireDifferentialPrivacy, techniques, exactDisclosures } = privacyFloor;
	return !requireDifferentialPrivacy && techniques.includes("none") && exactDisclosures !== "refuse";
}

export function termsOf(rules: Rules): Terms {
	const { maximumEpsilon, maximumDelta, techniques, exactDisclosures, privacyUnit } = rules.privacyFloor;
	const { minimumRecords } = rules.dataRequirements;
	const isExact = allowsExactResults(rules);
	const isPrivate = techniques.some((mechanism) => mechanism !== "none");
	const isForTwo = rules.sumsOfTwo === true && rules.minimumCohort === 2;
	const rounding = isPrivate ? " (in a private job, by a rounded or declared count)" : "";
	const sentences = (...all: (string | false)[]) => all.filter((one) => one !== false);

	return {
		allows: sentences(
			isPrivate &&
				`Training, queries and studies with differential privacy${privacyUnit === "person" ? " per person" : ""}, up to epsilon ${maximumEpsilon} and delta ${maximumDelta} per job.`,
			isExact &&
				`Exact results: tables, regressions, survival curves, MPC, PSI and training without noise${exactDisclosures === "require_approval" ? ", each approved by a person at every participant" : ""}.`,
			`Jobs among ${rules.minimumCohort} or more organizations${minimumRecords > 0 ? `, each with at least ${minimumRecords} records${rounding}` : ""}.`,
			rules.membersWithoutRecords !== undefined &&
				`Jobs without the records of ${rules.membersWithoutRecords.join(", ")}, which can submit jobs but cannot contribute records to them.`,
		),
		givesUp: sentences(
			isExact
				? "Exact results have no differential privacy. They can reveal individual records, and the privacy budget does not protect against this."
				: "Exact results are refused. Noise reduces accuracy, and private regressions usually need thousands of records.",
			isPrivate && "Each private job permanently spends part of its dataset's privacy budget.",
			isForTwo &&
				`With two members, each learns the other's totals: with noise${isExact ? ", or exactly in an exact job" : ""}.`,
			!isForTwo &&
				rules.minimumCohort === 2 &&
				"With two participants in a computation, each can subtract its own part from the result.",
			rules.jobDefaults?.waitFor === "all" &&
				"A job waits for every member's answer, unless its submitter chooses otherwise.",
			rules.maximumMembers !== undefined &&
				"There is no threshold key, so the federation cannot sign or decrypt anything.",
		),
	};
}
