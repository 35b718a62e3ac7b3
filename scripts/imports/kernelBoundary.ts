/** What only the files of trusted.ts may do: add noise, make or open sealed values, charge a budget, and open records. */
import type { Import, Source } from "./graph.ts";
import { isTrusted } from "./trusted.ts";

interface Power {
	readonly verb: string;
	/** Matches the paths of the modules that grant it. Their types are free to name, unless `orTypes` is set. */
	readonly modules?: RegExp;
	readonly orTypes?: boolean;
	/** Matches code that uses it through an object, which no import shows. */
	readonly code?: RegExp;
	/** The folders that implement it. */
	readonly homes?: readonly string[];
}

const POWERS: readonly Power[] = [
	// Whoever is handed a `Noise` states a sensitivity.
	{ verb: "add noise", modules: /^src\/privacy\/kernel\/noise\.ts$/, orTypes: true },
	{
		verb: "add noise",
		// Random words are no noise, and the self-test only checks the bytes of the WebAssembly module.
		modules:
			/^src\/privacy\/(?:samplers\/(?!randomWords|wasmNoiseBytes)|mechanisms\/|bulkEncoding|tuning\/tuning)/,
	},
	{
		verb: "make or open a noised value",
		modules: /^src\/privacy\/kernel\/(?:sealing|release)\.ts$/,
		code: /\bas\s+(?:Noised|Released|Sealed)</g,
	},
	{ verb: "charge a budget", code: /\bbudgets\s*\??\.charge\b|\.(?:chargeForGood|prepareCharges)\b/g },
	{
		verb: "open a task's records",
		modules: /^src\/jobs\/kernel\/records\.ts$/,
		code: /\bas\s+(?:LocalRecords|StreamedPart)\b|\b(?:job\.records|streamed)\s+as\b/g,
	},
	{
		verb: "open a dataset's records",
		code: /\bdatasets\s*\??\.(?:records|parts|streamed)\(|\bstreams\s*\??\.(?:records|collect|sums|tally|study|histograms|round|testMetrics|comparison|overKeys|reaches)\(/g,
		modules: /^node\/data\/sources\/openLocation\.ts$/,
		// The CLI reads the operator's own files.
		homes: ["node/data/", "node/cli/data/"],
	},
];

const refusal = ({ verb }: Power) =>
	`only the privacy kernel and its plug-ins may ${verb} (scripts/imports/trusted.ts)`;

function mayUse(file: string, { homes = [] }: Power): boolean {
	return isTrusted(file) || homes.some((home) => file.startsWith(home));
}

export function importProblem({ file, target, isTypeOnly }: Import): string | undefined {
	const power = POWERS.find(({ modules, orTypes }) => modules?.test(target) && (orTypes || !isTypeOnly));
	return power === undefined || mayUse(file, power) ? undefined : refusal(power);
}

/** Returns one line for each use of a power in the code of an untrusted file. */
export function codeProblems({ file, code }: Source): string[] {
	return POWERS.flatMap((power) => {
		if (power.code === undefined || mayUse(file, power)) return [];
		const lines = [...code.matchAll(power.code)].map(({ index }) => code.slice(0, index).split("\n").length);
		return lines.map((line) => `${file}:${line}: ${refusal(power)}`);
	});
}
