/** Parsers for option values. Each rejects a bad value with one sentence that says what is allowed. */
import { InvalidArgumentError, Option } from "commander";

/** Parses a non-negative integer. */
export function parseInteger(text: string): number {
	if (!/^\d{1,15}$/.test(text)) throw new InvalidArgumentError("It must be a whole number, 0 or more.");
	return Number(text);
}

/** Parses a positive number. Exponents are allowed, because delta is often written as 1e-6. */
export function parsePositive(text: string): number {
	const value = Number(text);
	if (text.trim() === "" || !Number.isFinite(value) || value <= 0) {
		throw new InvalidArgumentError("It must be a positive number.");
	}
	return value;
}

/** Parses the times of `--horizons`, and sorts them. */
export function parseHorizons(text: string): number[] {
	const times = text.split(",").map(Number);
	if (!times.every((time) => Number.isFinite(time) && time > 0))
		throw new InvalidArgumentError(
			"It must be a comma-separated list of positive numbers, such as 365,1825.",
		);
	return [...new Set(times)].sort((a, b) => a - b);
}

/** Parses a number that is 0 or more. */
export function parseNonNegative(text: string): number {
	if (text.trim() !== "" && Number.isFinite(Number(text)) && Number(text) >= 0) return Number(text);
	throw new InvalidArgumentError("It must be a number, 0 or more.");
}

/** Parses a delta, which is strictly between 0 and 1. */
export function parseDelta(text: string): number {
	const value = parsePositive(text);
	if (value >= 1) throw new InvalidArgumentError("It must be below 1.");
	return value;
}

/** Parses a date or time and returns it as ISO 8601 in UTC. */
export function parseTime(text: string): string {
	const time = /^\d{4}-\d{2}-\d{2}/.test(text) ? Date.parse(text) : Number.NaN;
	if (Number.isNaN(time)) {
		throw new InvalidArgumentError("It must be a date or time such as 2026-12-31 or 2026-12-31T18:00:00Z.");
	}
	return new Date(time).toISOString();
}

/** Collects the values of an option that may be repeated. */
export function repeated(text: string, before: readonly string[] = []): string[] {
	return [...before, text];
}

/** Returns the `--sheet` option, shared by every command that reads a data file. */
export function sheetOption(): Option {
	return new Option(
		"--sheet <name>",
		"sheet of an Excel workbook; required if several sheets could hold the table",
	);
}

/** Returns the `--header-line` option, shared by the commands that read a file without a schema. */
export function headerLineOption(): Option {
	return new Option(
		"--header-line <number>",
		"line of a CSV file, or row of a sheet, that holds the column names (default: detected)",
	).argParser(parseInteger);
}

export function purposeOption(): Option {
	return new Option(
		"--purpose <text>",
		"purpose of the job, which is shown to approvers and matched against standing approvals",
	);
}

export function sitesPerPersonOption(): Option {
	return new Option(
		"--sites-per-person <count>",
		"maximum number of organizations that hold rows of the same person (default: 1)",
	).argParser(parseInteger);
}
