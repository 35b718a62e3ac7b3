/** The files that a differential privacy guarantee rests on. SECURITY.md is generated from this list. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

export interface TrustedPart {
	readonly name: string;
	/** What must be right in these files. */
	readonly duty: string;
	/** Files, and folders with a trailing slash. */
	readonly paths: readonly string[];
}

/** Expands `under("a/", "b c/")` to `a/b.ts` and `a/c/`. */
function under(folder: string, names: string): string[] {
	return names.split(" ").map((name) => `${folder}${name}${name.endsWith("/") ? "" : ".ts"}`);
}

const TRUSTED: readonly TrustedPart[] = [
	{
		name: "Kernel",
		duty: "Clips and adds units, records each draw of noise, and releases a value only if a durable charge covers its draws.",
		paths: [
			"src/privacy/kernel/",
			...under("src/jobs/", "kernel/ participation disclose"),
			"src/statistics/exactSummation.ts",
			...under("node/jobs/tasks/", "localWork roundCharges"),
		],
	},
	{
		name: "Noise",
		duty: "Encodes sums as integers, and samples noise.",
		paths: under(
			"src/privacy/",
			"samplers/ mechanisms/recording bulkEncoding fixedPoint stochasticRounding integerNoise noiseShares slack",
		),
	},
	{
		name: "Ledger",
		duty: "Converts a charge to the account's unit, and refuses it past the budget.",
		paths: [
			...under(
				"src/privacy/budget/",
				"ledger account accountUnits balances charges deliveries jobTotals plans records settlement spending totals tree units window",
			),
			...under("node/budget/", "budgets missedCharges"),
		],
	},
	{
		name: "Accountants",
		duty: "Bound the privacy loss of events.",
		paths: ["src/privacy/accounting/", "src/privacy/planning/severalSites.ts"],
	},
	{
		name: "Units",
		duty: "Sample records or persons, and bound a person's rows.",
		paths: [
			...under(
				"src/data/batches/",
				"exampleBatches fileCoins geometricSkips personBatches plannedBatches poissonSampling",
			),
			...under("src/data/persons/", "boundedRows contributions drawRows"),
		],
	},
	{
		name: "Plug-in: gradient clipping",
		duty: "Bounds each example's gradient in a batch.",
		paths: [
			...under("src/learning/", "clipping localTraining"),
			...under("src/learning/engine/", "batchedTrainer personSums programs evaluationTotal rules/"),
		],
	},
	{
		name: "Plug-in: training",
		duty: "States the sensitivity of updates and metrics, with correlated noise too.",
		paths: [
			...under(
				"src/techniques/training/",
				"workerTasks evaluation/finalEvaluation quality/networkTally automatic/automaticRound",
			),
			...under("src/techniques/training/local/", "contribution updates rehearsal"),
			...under("src/techniques/training/plan/", "lossReports noise/localNoisePlan noise/sharedNoiseBound"),
			...under("src/techniques/training/release/", "bufferedRounds metricPacking"),
			...under("src/privacy/correlatedNoise/", "encoder strategy"),
		],
	},
	{
		name: "Plug-in: attached trainers",
		duty: "Checks the clipped sums of an organization's own code.",
		paths: ["src/techniques/training/local/attachedTrainer.ts", "node/trainers/jobWorker.ts"],
	},
	{
		name: "Plug-in: sparse histograms",
		duty: "Bound a unit's effect on the sums of queries, evaluations and trees.",
		paths: [
			...under(
				"src/techniques/queries/",
				"columnGrids gridEdges local localVector plan queryRound workerTasks",
			),
			...under("src/techniques/evaluation/", "evaluationRound"),
			...under(
				"src/learning/measures/",
				"recordSums tally quality/qualityTally quality/knots quality/scoreHistogram",
			),
			...under(
				"src/techniques/trees/",
				"workerTasks rounds/partPlan rounds/roundSums rounds/treeRound rounds/units",
			),
			"node/jobs/tasks/queryWork.ts",
			"node/analysis/queries/queries.ts",
		],
	},
	{
		name: "Plug-in: studies",
		duty: "Passes each analysis's function to the kernel.",
		paths: under("src/techniques/study/", "workerTasks rounds/noisedSums"),
	},
	{
		name: "Plug-in: selection",
		duty: "Selects by threshold (schema estimation), by the exponential mechanism, or among trials (tuning).",
		paths: [
			...under("src/privacy/", "mechanisms/ tuning/"),
			...under("src/techniques/", "queries/release training/tuning training/tuningScore"),
			...under("node/data/measuring/", "findings measuringPlan"),
			...under("node/analysis/", "trainAccounts tuning/tunings"),
		],
	},
	{
		name: "Protocols with their own noise",
		duty: "MPC, PSI, homomorphic and vertical jobs get records and pay through the kernel, which cannot check their noise. Their plans and protocols need their own review.",
		paths: [
			...under("src/techniques/", "mpc/workerTasks psi/countNoise homomorphic/regression/workerTasks"),
			...under("src/techniques/vertical/", "workerTasks party privateStep"),
			...under("src/techniques/vertical/trees/", "workerTasks noise randomizedLabels"),
		],
	},
	{
		name: "Other readers of records",
		duty: "Compute exact values for the operator, or for a check that the job's statement names.",
		paths: [
			...under("node/jobs/admission/", "keyChecks minimumRecords"),
			...under("node/analysis/", "evaluation/evaluations privacy/privacyService"),
			"node/training/joint/ownComparison.ts",
		],
	},
];

export function isTrusted(file: string): boolean {
	return TRUSTED.some(({ paths }) =>
		paths.some((path) => (path.endsWith("/") ? file.startsWith(path) : file === path)),
	);
}

/**
 * Returns each part's files with their numbers of lines. A file counts in the first part that has it.
 * @throws Error if a path names no file
 */
export function trustedLines(root: string): Map<TrustedPart, Map<string, number>> {
	const counted = new Set<string>();
	const filesOf = (path: string) => {
		const files = globSync(path.endsWith("/") ? `${path}**/*.ts` : path, { cwd: root });
		if (files.length === 0) throw new Error(`scripts/imports/trusted.ts lists ${path}, which does not exist`);
		return files.map((file) => file.replaceAll("\\", "/")).sort();
	};

	const parts = new Map<TrustedPart, Map<string, number>>();
	for (const part of TRUSTED) {
		const files = part.paths.flatMap(filesOf).filter((file) => !counted.has(file));
		for (const file of files) counted.add(file);
		parts.set(
			part,
			new Map(files.map((file) => [file, readFileSync(join(root, file), "utf8").split("\n").length - 1])),
		);
	}
	return parts;
}
