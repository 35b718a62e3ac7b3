/** The options of `althing analyze` and `althing tune target`. Every command loads this file: it has to stay light. */
import { type Command, InvalidArgumentError, Option } from "commander";
import type { Domain } from "../../../src/analysis/sweeps/space.ts";
import type { Effort, Score } from "../../../src/analysis/sweeps/sweep.ts";
import { parseInteger, parsePositive } from "../common/arguments.ts";

export interface StudyOptions {
	readonly clipping?: Domain;
	readonly batch?: Domain;
	readonly samplingRate?: Domain;
	readonly rounds?: Domain;
	readonly learningRate?: Domain;
	readonly public?: string;
	readonly synthetic?: number;
	readonly description?: string;
	readonly records?: number;
	readonly sites: number;
	readonly corrupt?: number;
	readonly score?: Score;
	readonly group?: string;
	readonly threads?: number;
	readonly out?: string;
}

export interface LevelOptions extends StudyOptions {
	readonly epsilon: Domain;
	readonly noise?: Domain;
}

export type SearchOptions = LevelOptions & Effort;
export type SensitivityOptions = LevelOptions & { readonly samples: number };
export type TargetOptions = StudyOptions & Effort & { readonly epsilon?: number; readonly accuracy?: number };

const MAX_VALUES = 32;

export function withSearchOptions(
	command: Command,
	defaults: Effort & { readonly epsilon: string },
): Command {
	return withStudy(withEffort(withLevels(command, defaults.epsilon), defaults));
}

export function withSensitivityOptions(command: Command): Command {
	const samples = "trials; four times as many halve the intervals";
	return withStudy(withLevels(command, "0.5..8").option("--samples <n>", samples, between(10, 8192), 400));
}

export function withTargetOptions(command: Command): Command {
	command
		.option("--epsilon <x>", "to spend; with --accuracy, at most (default: the job's)", parsePositive)
		.option("--accuracy <y>", "find the least epsilon at which the score reaches this: 0.9", parseShare);
	return withStudy(withEffort(command, { candidates: 27, seeds: 10 }));
}

function withLevels(command: Command, epsilon: string): Command {
	return command
		.addOption(values("--epsilon", "levels of privacy").default(parseDomain(epsilon), epsilon))
		.addOption(values("--noise", "noise multipliers instead; epsilon follows").conflicts("epsilon"));
}

function withEffort(command: Command, { candidates, seeds }: Effort): Command {
	return command
		.option("--candidates <n>", "settings drawn from ranges, at each level", between(1, 1000), candidates)
		.option("--seeds <n>", "fresh seeds behind each reported figure", between(2, 1000), seeds)
		.option("--group <column>", "also measure the gap between the groups of this column");
}

function withStudy(command: Command): Command {
	const synthetic = new Option(
		"--synthetic <best>",
		"make up records on which the best model scores this: 0.9",
	);
	const score = new Option("--score <measure>", "what is maximized (default: accuracy, or r2 for a number)");
	return command
		.addOption(values("--clipping", "clipping norms"))
		.addOption(values("--batch", "expected records in a step, of all sites").conflicts("samplingRate"))
		.addOption(values("--sampling-rate", "the batch as a share of the records"))
		.addOption(values("--rounds", "numbers of rounds"))
		.addOption(values("--learning-rate", "step sizes"))
		.option("--public <file>", "records that you declare public: the results do not protect them")
		.addOption(synthetic.argParser(parseShare).conflicts("public"))
		.option("--schema, --description <file>", "of the records, where the job has none")
		.option(
			"--records <n>",
			"training records of all sites (default: as the job's batch implies)",
			between(1, 1e9),
		)
		.option("--sites <n>", "organizations", between(3, 256), 5)
		.option("--corrupt <n>", "of them, how many noise is sized against (default: a fifth)", parseInteger)
		.addOption(score.choices(["accuracy", "auc", "f1", "r2"] satisfies Score[]))
		.option("--threads <n>", "trials at once (default: all cores)", between(1, 1024))
		.option("--out <folder>", "for results and finished trials (default: NAME-analysis)")
		.addHelpText(
			"after",
			"\n<values> is a list, 0.5,1,2, or a range, 0.5..8. Clipping, batch, rounds and learning rate vary\naround the job's values. Name one of them, and the others stay as written.\nAfter an interruption, the same command goes on where it stopped.",
		);
}

function values(flag: string, description: string): Option {
	return new Option(`${flag} <values>`, description).argParser(parseDomain);
}

export function parseDomain(text: string): Domain {
	const isRange = text.includes("..");
	const numbers = text.split(isRange ? ".." : ",").map(Number);
	const [from = 0, to = 0] = numbers;
	const hasShape = isRange
		? numbers.length === 2 && from < to && !text.includes("...")
		: numbers.length <= MAX_VALUES;
	if (!hasShape || !numbers.every((value) => value > 0 && Number.isFinite(value)))
		throw new InvalidArgumentError(
			`It must be up to ${MAX_VALUES} positive numbers, as 0.5,1,2, or a rising range, as 0.5..8.`,
		);
	return isRange ? { from, to } : [...new Set(numbers)].sort((a, b) => a - b);
}

function parseShare(text: string): number {
	const value = parsePositive(text);
	if (value > 1) throw new InvalidArgumentError("It must be at most 1: write 0.9 for 90 %.");
	return value;
}

function between(least: number, most: number): (text: string) => number {
	return (text) => {
		if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
		throw new InvalidArgumentError(`It must be a whole number from ${least} to ${most}.`);
	};
}
