/** Writes the next step after a refusal of `althing fit` as another such command. */
import { isDeepStrictEqual } from "node:util";
import { unlessRefused } from "#crypto/error.ts";
import type { JobKeys, NextStep } from "#src/techniques/study/contract/finding.ts";
import { formatCommand } from "../common/commandLine.ts";
import { printable } from "../common/text.ts";
import { type FitOptions, fitSpecOf } from "./fitArguments.ts";

type Options = Readonly<Record<string, unknown>>;

/** These describe the job or what to do with it, and not its analysis. Without `check`, the line would spend budget. */
const JOB_OPTIONS = ["data", "derive", "purpose", "waitFor", "timeout", "check"];
const PRIVACY_OPTIONS = ["epsilon", "delta", "rowsPerPerson", "sitesPerPerson"];
/** These take their numbers in one value. */
const NUMBER_LISTS = ["times", "splitAt"];

/**
 * Returns the step's own text if no options of the command give its study.
 * @param isSigned whether the refused job was signed, so that its derived columns are valid and the step has them in SQL
 */
export function describeNextFit(
	step: Pick<NextStep, "purpose" | "text" | "job">,
	given: FitOptions,
	isSigned: boolean,
): string {
	const args = step.job && listArguments(step.job, given, isSigned);
	return args ? `${printable(step.purpose)}, run: ${formatCommand(args)}` : printable(step.text);
}

function listArguments(job: JobKeys, given: FitOptions, isSigned: boolean): string[] | undefined {
	const { analyses, data, privacy } = job as { analyses: JobKeys[]; data: JobKeys; privacy: JobKeys };
	const [analysis = {}] = analyses;
	const { kind, formula, reference, splitTerms, ...keys } = analysis;
	const kept = [...JOB_OPTIONS, ...(privacy.mechanism === "none" ? [] : PRIVACY_OPTIONS)];
	const options: Options = {
		...Object.fromEntries(Object.entries(given).filter(([name]) => kept.includes(name))),
		where: data.where && [data.where],
		family: kind,
		...keys,
		reference: reference && Object.entries(reference).map(([column, level]) => `${column}=${level}`),
		splitTerm: splitTerms,
	};

	// Without a family, the node chooses one.
	for (const candidate of [options, { ...options, family: undefined }]) {
		const built = buildJob(String(formula), { ...candidate, name: given.name });
		if (!isDeepStrictEqual(built?.analyses, analyses)) continue;
		if (!isSigned && !isDeepStrictEqual((built!.data as JobKeys).derive, data.derive)) return undefined;
		const named = { ...candidate, name: given.name === "fit" ? undefined : given.name };
		return ["fit", String(formula), ...Object.entries(named).flatMap(writeOption)];
	}
	return undefined;
}

function buildJob(formula: string, options: Options): JobKeys | undefined {
	return unlessRefused(() => fitSpecOf(formula, options as unknown as FitOptions, false));
}

function writeOption([name, value]: [string, unknown]): string[] {
	const flag = `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
	if (value === undefined) return [];
	if (value === true) return [flag];
	const values = NUMBER_LISTS.includes(name) ? [String(value)] : [value].flat().map(String);
	return values.flatMap((text) => (text.startsWith("-") ? `${flag}=${text}` : [flag, text]));
}
