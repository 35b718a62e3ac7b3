/** Converts the options of `althing fit` into a study with one analysis. */
import { AlthingError } from "#crypto/error.ts";
import type { JsonObject } from "../../api/common.ts";
import { type CohortOptions, cohortKeysOf } from "../../training/derivationArguments.ts";
import { type BoundOptions, unitKeysOf } from "./queryArguments.ts";

export interface FitOptions extends CohortOptions, BoundOptions {
	readonly data: string;
	readonly name: string;
	readonly purpose?: string;
	readonly family?: string;
	readonly link?: string;
	readonly distribution?: string;
	readonly correlation?: string;
	readonly order?: readonly string[];
	readonly weights?: string;
	readonly errors?: string;
	readonly reference?: readonly string[];
	readonly ridge?: number;
	readonly horizon?: number;
	readonly standardize?: string;
	readonly times?: readonly number[];
	readonly competing?: readonly string[];
	readonly splitAt?: readonly number[];
	readonly splitTerm?: readonly string[];
	readonly smallLevels?: string;
	readonly epsilon?: number;
	readonly delta?: number;
}

/** The formula is not parsed here, because the node's refusal of a malformed one has the corrected command. */
const SURVIVAL = /^\s*(?:survival::)?Surv\s*\(/;

/**
 * Builds the job. The node checks it, and chooses a GLM's family if the options name none.
 * @throws AlthingError `usage.invalid`
 */
export function fitSpecOf(formula: string, options: FitOptions, hasPerson: boolean): JsonObject {
	return {
		name: options.name,
		...(options.purpose !== undefined && { description: options.purpose }),
		technique: "study",
		data: { set: options.data, ...cohortKeysOf(options) },
		privacy: privacyOf(options, hasPerson),
		analyses: [analysisOf(formula, options)],
	};
}

function analysisOf(formula: string, options: FitOptions): JsonObject {
	const { family, link, distribution, correlation, order, weights, errors, reference, ridge, horizon } =
		options;
	const isCox = family === undefined ? SURVIVAL.test(formula) : family === "cox";
	const { standardize, times, competing, splitAt, splitTerm: splitTerms } = options;
	const ofSurvival = { horizon, times, competing, "split-at": splitAt, "split-term": splitTerms };
	const [survivalOption] = Object.keys(given(ofSurvival));
	if (survivalOption !== undefined && !isCox)
		throw badOption(`--${survivalOption}`, "requires a survival model, such as Surv(months, died) ~ age");
	if (link !== undefined && family !== "gamma") throw badOption("--link", "requires --family gamma");
	if (order !== undefined && family !== "ordinal") throw badOption("--order", "requires --family ordinal");
	const hasLevels = family === "ordinal" || family === "multinomial";
	if (ridge !== undefined && hasLevels) throw badOption("--ridge", `does not apply to --family ${family}`);
	if (standardize !== undefined && hasLevels)
		throw badOption("--standardize", `does not apply to --family ${family}`);
	if (correlation !== undefined && (isCox || hasLevels))
		throw badOption("--correlation", "requires the gaussian, binomial or poisson family");
	if (distribution !== undefined) checkDistribution(formula, options);
	const ofOutcome = hasLevels ? { kind: family } : { kind: "glm", family };
	const ofTimes = distribution === undefined ? { kind: "cox" } : { kind: "aft", distribution };
	const model = isCox ? ofTimes : ofOutcome;
	return given({
		...model,
		link,
		correlation,
		formula,
		order,
		weights,
		errors,
		reference: reference && levelsOf(reference),
		ridge,
		horizon,
		standardize,
		times,
		competing,
		splitAt,
		splitTerms,
		smallLevels: options.smallLevels,
	});
}

function checkDistribution(formula: string, options: FitOptions): void {
	if (!SURVIVAL.test(formula))
		throw badOption("--distribution", "requires a survival model, such as Surv(months, died) ~ age");
	const { family, ridge, standardize, times, competing, splitAt, splitTerm } = options;
	const others = {
		family,
		ridge,
		standardize,
		times,
		competing,
		"split-at": splitAt,
		"split-term": splitTerm,
	};
	const [other] = Object.keys(given(others));
	if (other !== undefined) throw badOption(`--${other}`, "cannot be combined with --distribution");
}

function privacyOf(options: FitOptions, hasPerson: boolean): JsonObject {
	const { epsilon, delta, rowsPerPerson, sitesPerPerson } = options;
	if (epsilon !== undefined)
		return given({ mechanism: "distributed_gaussian", epsilon, delta, ...unitKeysOf(options, hasPerson) });
	// A user who passes one of these must not mistake an exact fit for a private one.
	if ((delta ?? rowsPerPerson ?? sitesPerPerson) === undefined) return { mechanism: "none" };
	throw new AlthingError(
		"usage.invalid",
		"--delta, --rows-per-person and --sites-per-person require --epsilon. Without it, the fit is exact.",
	);
}

/** Parses `column=level`. A level may contain `=`, as `>=65` does. */
function levelsOf(references: readonly string[]): Record<string, string> {
	const levels = new Map<string, string>();
	for (const text of references) {
		const [, column, level] = /^\s*([^=]*[^=\s])\s*=\s*(.*\S)\s*$/s.exec(text) ?? [];
		if (column === undefined || level === undefined)
			throw badOption("--reference", `must be column=level, not "${text}"`);
		if (levels.has(column)) throw badOption("--reference", `names "${column}" twice. Choose one level`);
		levels.set(column, level);
	}
	return Object.fromEntries(levels);
}

function given(keys: object): JsonObject {
	return Object.fromEntries(Object.entries(keys).filter(([, value]) => value !== undefined));
}

function badOption(option: string, problem: string): AlthingError {
	return new AlthingError("usage.invalid", `${option} ${problem}.`, { option });
}
