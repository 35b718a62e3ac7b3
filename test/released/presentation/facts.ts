/** Separates the data in a reading, which must last, from its words, which any release may change. */
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import type { Readings } from "./collect.ts";

const NUMBER = /-?\d+(?:[.,]\d+)*(?:e[-+]?\d+)?/g;
/** These paths hold words, or depend on the version that shows them. */
const CHANGING = [
	/\.disclosureCorrection\b/,
	/\.(columns|methods|notes|settings|subject|summary|title|techniqueTitle|progress)(\[\d+\])*(\.label|\.value)?$/,
	/^\S+ export-\S+ \S+ \.(model-card\.(md|json)|.*\.svg)$/,
];
/** A later version may add to these lists, but may not shorten them. */
const CAUTIONS = /\.(notices|warnings|qualityWarnings|fileWarnings)$/;

/** Returns one line for each value and each line of text, as `PATH = VALUE`. */
export function listLines(readings: Readings): string[] {
	return Object.entries(readings).flatMap(([name, reading]) =>
		[...walk(reading, `${name} `)].flatMap(([path, value]) =>
			String(value)
				.split(/\n|(?=<(?:p|tr|li|h\d)[ >])/)
				.map((line) => `${path} = ${line}`),
		),
	);
}

function* walk(value: unknown, path: string): Generator<[string, unknown]> {
	if (typeof value !== "object" || value === null) yield [path, value];
	else if (Array.isArray(value))
		for (const [index, one] of value.entries()) yield* walk(one, `${path}[${index}]`);
	else for (const [key, one] of Object.entries(value)) yield* walk(one, `${path}.${key}`);
}

/** Returns the numbers, codes and hashes, the numbers in each cell of a table, and which warnings exist. */
function listFacts(name: string, reading: unknown): Map<string, unknown> {
	if (typeof reading === "string") return listTableRows(name, reading);

	const facts = new Map<string, unknown>();
	for (const [path, value] of walk(omitVersionNotice(reading), `${name} `)) {
		if (value === undefined) continue;
		if (CAUTIONS.test(path.replace(/\[\d+\]$/, ""))) facts.set(path, "exists");
		else if (/\.rows\[\d+\]\[\d+\]$/.test(path)) facts.set(path, keepNumbers(String(value)));
		else if (CHANGING.some((pattern) => pattern.test(path))) continue;
		else if (typeof value !== "string" || !/\s/.test(value)) facts.set(path, value);
	}
	return facts;
}

/** Every job gets this notice after an upgrade, so it must not stand in for one that was lost. */
function omitVersionNotice(reading: unknown): unknown {
	const { notices, codedNotices } = reading as Pick<JobDetail, "notices" | "codedNotices">;
	const added = codedNotices?.find(({ code }) => code === "job.earlier_version");
	if (added === undefined) return reading;
	return {
		...(reading as object),
		notices: notices?.filter((notice) => notice !== added.message),
		codedNotices: codedNotices?.filter((notice) => notice !== added),
	};
}

/** Returns the numbers in each row of a report's tables, whatever the row's position. Long cells are sentences. */
function listTableRows(name: string, text: string): Map<string, unknown> {
	if (!name.includes(" report-html ")) return new Map();
	const rows = text.matchAll(/<tr.*?<\/tr>/gs).map(([row]) =>
		row
			.split(/<[^>]*>/)
			.filter((cell) => !/\p{L}{3}/u.test(cell))
			.map(keepNumbers)
			.filter((numbers) => numbers !== "")
			.join(" | "),
	);
	return new Map(rows.filter((row) => row !== "").map((row) => [`${name} row ${row}`, "exists"]));
}

function keepNumbers(text: string): string {
	return (text.match(NUMBER) ?? []).join(" ");
}

/** Describes each recorded fact that is now different or missing. New facts are allowed. */
export function listLosses(recorded: Readings, current: Readings): string[] {
	const losses: string[] = [];
	for (const [name, reading] of Object.entries(recorded)) {
		if (isUnfinished(recorded, name)) continue;
		if (typeof current[name] !== typeof reading) {
			losses.push(`${name}: is now ${JSON.stringify(current[name])?.slice(0, 200)}`);
			continue;
		}

		const now = listFacts(name, current[name]);
		for (const [path, value] of listFacts(name, reading))
			if (!isSame(path, value, now.get(path))) losses.push(`${path}: was ${value}, is ${now.get(path)}`);
	}
	return losses;
}

/** An upgrade ends an unfinished job, so only its model lasts. */
function isUnfinished(recorded: Readings, name: string): boolean {
	const { state } = (recorded[name.replace("job-text", "job.show")] ?? {}) as { state?: string };
	return state !== undefined && !["completed", "failed", "aborted", "rejected", "expired"].includes(state);
}

function isSame(path: string, recorded: unknown, current: unknown): boolean {
	// The last bits of a prediction depend on the processor.
	if (path.includes(" model.predict") && typeof recorded === "number" && typeof current === "number")
		return Math.abs(recorded - current) <= 1e-6 * Math.max(1, Math.abs(recorded));
	return recorded === current;
}
