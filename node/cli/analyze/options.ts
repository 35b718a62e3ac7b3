/**
 * Options of `althing analyze` and `althing tune target`. Every command loads this file, so keep its imports
 * light.
 */
import { type Command, InvalidArgumentError, Option } from "commander";
import type { Domain } from "#src/analysis/sweeps/space.ts";
import type { Effort, Score } from "#src/analysis/sweeps/sweep.ts";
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
	const samples = "number of trials; quadruple it to halve the confidence intervals";
	return withStudy(withLevels(command, "0.5..8").option("--samples <n>", samples, between(10, 8192), 400));
}

export function withTargetOptions(command: Command): Command {
	command
		.option(
			"--epsilon <x>",
			"epsilon to spend, or its upper limit with --accuracy (default: the job's)",
			parsePositive,
		)
		.option(
			"--accuracy <y>",
			"find the smallest epsilon that reaches this score (accuracy, R² or the --score metric), e.g. 0.9",
			parseShare,
		);
	return withStudy(withEffort(command, { candidates: 27, seeds: 10 }));
}

function withLevels(command: Command, epsilon: string): Command {
	return command
		.addOption(values("--epsilon", "epsilon values to evaluate").default(parseDomain(epsilon), epsilon))
		.addOption(
			values("--noise", "noise multipliers to evaluate, instead of epsilon values").conflicts("epsilon"),
		);
}

function withEffort(command: Command, { candidates, seeds }: Effort): Command {
	return command
		.option(
			"--candidates <n>",
			"number of hyperparameter settings to try per privacy level",
			between(1, 1000),
			candidates,
		)
		.option("--seeds <n>", "number of independent runs per reported metric", between(2, 1000), seeds)
		.option("--group <column>", "also measure the fairness gap between this column's groups");
}

function withStudy(command: Command): Command {
	const synthetic = new Option(
		"--synthetic <best>",
		"use synthetic data on which the best model reaches this accuracy or R², e.g. 0.9",
	);
	const score = new Option(
		"--score <measure>",
		"metric to maximize (default: accuracy, or r2 for regression); AUC is also reported",
	);
	return command
		.addOption(values("--clipping", "clipping norms to try"))
		.addOption(
			values("--batch", "expected batch sizes to try, summed over all organizations").conflicts(
				"samplingRate",
			),
		)
		.addOption(values("--sampling-rate", "batch sizes to try, as fractions of the records"))
		.addOption(values("--rounds", "numbers of rounds to try"))
		.addOption(values("--learning-rate", "learning rates to try"))
		.option("--public <file>", "public data file to use; the results do not protect its records")
		.addOption(synthetic.argParser(parseShare).conflicts("public"))
		.option("--schema, --description <file>", "schema of the records, if the job has none")
		.option(
			"--records <n>",
			"number of training records across all organizations (default: inferred from the job's batch size)",
			between(1, 1e12),
		)
		.option("--sites <n>", "number of organizations to simulate", between(3, 256), 5)
		.option(
			"--corrupt <n>",
			"number of organizations assumed to be corrupt (default: one fifth)",
			parseInteger,
		)
		.addOption(score.choices(["accuracy", "auc", "f1", "r2"] satisfies Score[]))
		.option("--threads <n>", "trials to run in parallel (default: all cores)", between(1, 1024))
		.option("--out <folder>", "folder for results and finished trials (default: NAME-analysis)")
		.addHelpText(
			"after",
			"\n<values> is a list (0.5,1,2) or a range (0.5..8). By default, the clipping norm, batch size, rounds\nand learning rate vary around the job's values. If you set any of them, the others stay fixed.\nTo resume after an interruption, run the same command again.",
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
			`It must be a list of up to ${MAX_VALUES} positive numbers (0.5,1,2) or an increasing range (0.5..8).`,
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
