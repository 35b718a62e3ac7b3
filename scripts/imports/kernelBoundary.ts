/** What only the kernel and a few trusted files may do. A place in trusted.ts grants none of it. */
import type { Import, Source } from "./graph.ts";
import { contains, under } from "./paths.ts";

interface Power {
	readonly verb: string;
	/** Matches the paths of the modules that grant it. Their types are free to name, unless `orTypes` is set. */
	readonly modules?: RegExp;
	readonly orTypes?: boolean;
	/** Matches code that uses it through an object, which no import shows. */
	readonly code?: RegExp;
	/** Who has it, besides the kernel. */
	readonly holders: readonly string[];
}

export const KERNEL = ["src/privacy/kernel/", "src/jobs/kernel/"];

const POWERS: readonly Power[] = [
	// Whoever is handed a `Noise` can state a sensitivity.
	{
		verb: "add noise",
		modules: /^src\/privacy\/kernel\/noise\.ts$/,
		orTypes: true,
		holders: [
			...under("node/", "data/measuring/findings jobs/tasks/queryWork"),
			...under(
				"src/techniques/",
				"mpc/workerTasks psi/countNoise study/rounds/privateSums trees/rounds/treeRound",
				"vertical/party vertical/privateStep vertical/trees/noise",
			),
			...under(
				"src/techniques/training/",
				"evaluation/finalContribution local/contribution local/noisedReport tuning workerTasks",
			),
		],
	},
	{
		verb: "add noise",
		// Random words are no noise, and the self-test only checks the bytes of the WebAssembly module.
		modules:
			/^src\/privacy\/(?:samplers\/(?!randomWords|wasmNoiseBytes)|mechanisms\/|bulkEncoding|tuning\/tuning)/,
		holders: [
			...under("node/", "data/measuring/findings"),
			...under(
				"src/",
				"data/batches/exampleBatches privacy/bulkEncoding privacy/mechanisms/ privacy/samplers/",
				"privacy/tuning/trialCount",
			),
			...under("src/techniques/", "queries/release vertical/trees/noise vertical/trees/randomizedLabels"),
			...under("src/techniques/training/", "local/contribution release/metricPacking tuning"),
		],
	},
	{
		verb: "make or open a noised value",
		modules: /^src\/privacy\/kernel\/(?:sealing|release)\.ts$/,
		code: /\bas\s+(?:Noised|Released|Sealed)</g,
		holders: [
			...under(
				"node/",
				"budget/budgets data/measuring/findings jobs/tasks/queryWork jobs/tasks/roundCharges",
			),
			...under(
				"src/techniques/",
				"study/rounds/privateSums study/workerTasks trees/workerTasks vertical/trees/workerTasks",
				"vertical/workerTasks boostedSplines/workerTasks",
			),
			...under("src/techniques/training/", "tuning workerTasks"),
		],
	},
	{
		verb: "make or open a sample or a sum without noise",
		modules:
			/^src\/(?:privacy|jobs)\/kernel\/(?:custody|boundedSums|sumCells|encodeCells|samples|sampleSums|rowSums|sharedSums|momentSums|testSums|unitShares)\.ts$/,
		code: /\bas\s+(?:BoundedSum|CellSum)\b/g,
		holders: [
			...under("node/", "data/streaming/slots jobs/tasks/roundCharges jobs/tasks/sampleWorker"),
			...under("src/techniques/", "evaluation/heldOutPass queries/streamedSums study/rounds/privateSums"),
			...under(
				"src/techniques/training/",
				"evaluation/finalContribution local/contribution local/noisedReport local/statedUpdate",
				"local/updates quality/networkTally quality/qualitySum",
			),
		],
	},
	{
		verb: "charge a budget",
		code: /\bbudgets\s*\??\.charge\b|\.(?:chargeForGood|prepareCharges)\b/g,
		holders: [
			...under(
				"node/",
				"analysis/queries/queries analysis/trainAccounts analysis/tuning/tunings budget/budgets",
				"jobs/tasks/roundCharges",
			),
		],
	},
	{
		verb: "open a task's records",
		modules: /^src\/jobs\/kernel\/records\.ts$/,
		code: /\bas\s+(?:LocalRecords|StreamedPart)\b|\b(?:job\.records|streamed)\s+as\b/g,
		holders: [
			...under("node/", "jobs/tasks/localWork trainers/jobWorker"),
			...under(
				"src/techniques/",
				"homomorphic/regression/workerTasks mpc/workerTasks study/workerTasks trees/workerTasks",
				"vertical/trees/workerTasks vertical/workerTasks boostedSplines/workerTasks",
			),
			...under("src/techniques/training/", "workerTasks"),
		],
	},
	{
		verb: "open a dataset's records",
		code: /\bdatasets\s*\??\.(?:records|parts|streamed)\(|\bstreams\s*\??\.(?:records|collect|collectWithSides|sums|tally|study|histograms|round|testMetrics|comparison|overKeys|reaches)\(/g,
		modules: /^node\/data\/sources\/openLocation\.ts$/,
		// The CLI and a prediction read the caller's own files.
		holders: [
			...under(
				"node/",
				"analysis/evaluation/evaluations analysis/privacy/privacyService analysis/queries/queries",
				"analysis/tuning/tunings cli/data/ data/ jobs/admission/keyChecks",
				"jobs/admission/minimumRecords jobs/tasks/localWork models/predictionFiles/tableFile",
				"training/member/ownComparison",
			),
		],
	},
];

export const HOLDERS = POWERS.flatMap(({ holders }) => holders);

const refusal = ({ verb }: Power) =>
	`only the privacy kernel and its plug-ins may ${verb} (scripts/imports/kernelBoundary.ts)`;

function mayUse(file: string, { holders }: Power): boolean {
	return [...KERNEL, ...holders].some((path) => contains(path, file));
}

export function importProblem({ file, target, isTypeOnly }: Import): string | undefined {
	const power = POWERS.find(({ modules, orTypes }) => modules?.test(target) && (orTypes || !isTypeOnly));
	return power === undefined || mayUse(file, power) ? undefined : refusal(power);
}

/** Returns one line for each use of a power in the code of a file that does not hold it. */
export function codeProblems({ file, code }: Source): string[] {
	return POWERS.flatMap((power) => {
		if (power.code === undefined || mayUse(file, power)) return [];
		const lines = [...code.matchAll(power.code)].map(({ index }) => code.slice(0, index).split("\n").length);
		return lines.map((line) => `${file}:${line}: ${refusal(power)}`);
	});
}
