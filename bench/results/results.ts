/** Records results in results.json, and generates the tables of the benchmark pages from that file. */
import { readFile, writeFile } from "node:fs/promises";
import { AlthingError } from "../../crypto/error.ts";
import { VERSION } from "../../node/version.ts";
import { describeMachine, loadAverage, type Machine, publishedCommit } from "../machine.ts";

const ROOT = new URL("../../", import.meta.url);
const RESULTS = new URL("./results.json", import.meta.url);

/** A table row, keyed by column heading. */
export type Cells = Readonly<Record<string, string>>;

/** The conditions of a measurement. */
export interface Run {
	readonly version: string;
	/** Absent if the measured code is not a published commit. */
	readonly commit?: string | undefined;
	readonly date: string;
	readonly machine: Machine;
	readonly node: string;
	/** The one-minute load average at the start. */
	readonly load: number;
}

export interface Recording {
	readonly run: Run;
	/** The benchmark's parameters, or the versions of the other systems. */
	readonly setting: string;
	/** A caveat, added by hand, that holds for this run only. The next recording drops it. */
	readonly caveat?: string;
	readonly rows: readonly Cells[];
}

/** The recordings in each generated section. */
const SECTIONS = {
	defaults: ["defaults"],
	timeToModel: ["timeToModel"],
	members: ["members"],
	peers: ["peers"],
	clinical: ["clinical"],
	validation: ["validation"],
	folders: ["registration", "query", "evaluation"],
	steady: ["steady"],
	exploring: ["exploring"],
	timing: ["timing"],
	history: ["history"],
	goals: ["accuracyGoals"],
	tables: ["accuracy"],
	survival: ["survival"],
	sustained: [
		"distant",
		"validated",
		"loopback",
		"transfer",
		"server",
		"quantized",
		"noise",
		"slow",
		"largest",
	],
} as const;
/** The sections of each page, by its path in the repository. */
const PAGES = {
	"docs/reference/benchmarks.md": [
		"timeToModel",
		"sustained",
		"peers",
		"defaults",
		"steady",
		"clinical",
		"validation",
		"exploring",
		"timing",
	],
	"docs/reference/benchmarks-at-scale.md": ["members", "folders", "history"],
	"docs/reference/model-accuracy.md": ["goals", "tables", "survival"],
} as const satisfies Record<string, readonly (keyof typeof SECTIONS)[]>;

const MIXED_RUNS = "Each table names the build and the machine that it was measured with.";

type Page = keyof typeof PAGES;
export type Sustained = (typeof SECTIONS.sustained)[number];
type Results = Partial<Record<(typeof SECTIONS)[keyof typeof SECTIONS][number], Recording>>;

/** Formats a value with three significant digits, or as a dash if it was not measured. */
export function amount(value: number | undefined, unit = ""): string {
	if (value === undefined || !Number.isFinite(value)) return "-";
	return `${value.toLocaleString("en", { maximumSignificantDigits: 3 })} ${unit}`.trim();
}

export function describeRun(): Run {
	return {
		version: VERSION,
		commit: publishedCommit()?.slice(0, 8),
		date: new Date().toISOString().slice(0, 10),
		machine: describeMachine(),
		node: process.versions.node,
		load: loadAverage()[0]!,
	};
}

export async function readResults(): Promise<Results> {
	return JSON.parse(await readFile(RESULTS, "utf8"));
}

/** Replaces one benchmark's recorded results, and updates the pages. */
export async function record(name: keyof Results, recording: Recording): Promise<void> {
	const results = { ...(await readResults()), [name]: recording };
	await writeFile(RESULTS, `${JSON.stringify(results, null, "\t")}\n`);
	await writePages(await pagesWith(results));
}

/** Returns the text of each page with these results in its tables, by path. */
export async function pagesWith(results: Results): Promise<Record<Page, string>> {
	const pages = Object.entries(PAGES).map(async ([path, sections]) => {
		const listRecordings = (section: keyof typeof SECTIONS) =>
			SECTIONS[section].flatMap((name) => results[name] ?? []);
		const common = describeCommonRun(sections.flatMap(listRecordings).map(({ run }) => run));
		let text = withSection(await readPage(path), "conditions", common ?? MIXED_RUNS);
		for (const section of sections)
			text = withSection(text, section, formatSection(listRecordings(section), common === undefined));
		return [path, text];
	});
	return Object.fromEntries(await Promise.all(pages));
}

export function readPage(path: string): Promise<string> {
	return readFile(new URL(path, ROOT), "utf8");
}

export async function writePages(pages: Readonly<Record<string, string>>): Promise<void> {
	for (const [path, text] of Object.entries(pages)) await writeFile(new URL(path, ROOT), text);
}

/** Returns the conditions of a whole page, or undefined unless all its runs are of one commit on one machine. */
function describeCommonRun(runs: readonly Run[]): string | undefined {
	const [first] = runs;
	const conditions = new Set(runs.map((run) => describeBuild(run) + describePlatform(run)));
	// Two unpublished builds of one version may differ.
	if (first?.commit === undefined || conditions.size > 1) return undefined;

	const dates = [...new Set(runs.map(({ date }) => date))].sort().join(" and ");
	const load = Math.max(...runs.map((run) => run.load));
	return `The tables were measured with ${describeBuild(first)} on ${dates}. Machine: ${describePlatform(first)}. The load average before a benchmark was at most ${load}.`;
}

function describeBuild({ version, commit }: Run): string {
	return commit === undefined
		? `an unpublished development build of **version ${version}**`
		: `**version ${version}** (commit ${commit})`;
}

function describePlatform({ machine, node }: Run): string {
	return `${machine.cpu}, ${machine.cores} cores, ${machine.memoryGiB} GiB, ${machine.system}, Node.js ${node}`;
}

/**
 * Recordings share a table only if they have the same setting and conditions.
 * @param namesRuns whether each table states its own conditions
 */
function formatSection(recordings: readonly Recording[], namesRuns: boolean): string {
	const groups = Map.groupBy(recordings, ({ run, setting }) => JSON.stringify([namesRuns && run, setting]));
	const tables = [...groups.values()].map((same) =>
		formatTable({ ...same[0]!, rows: same.flatMap(({ rows }) => rows) }, namesRuns),
	);
	return tables.join("\n\n") || "No results are recorded.";
}

function formatTable({ run, setting, caveat, rows }: Recording, namesRun: boolean): string {
	return [
		namesRun ? `Measured with ${describeBuild(run)} on ${run.date}: ${setting}.` : `Setup: ${setting}.`,
		caveat,
		markdownTable(rows),
		namesRun && `Machine: ${describePlatform(run)}, load average ${run.load}.`,
	]
		.filter(Boolean)
		.join("\n\n");
}

export function markdownTable(rows: readonly Cells[]): string {
	const head = Object.keys(rows[0] ?? {});
	return [head, head.map(() => "---"), ...rows.map(Object.values)]
		.map((cells) => `| ${cells.join(" | ")} |`)
		.join("\n");
}

/**
 * Returns the page with `text` between the markers of the named section.
 * @throws AlthingError `bench.no_markers`
 */
export function withSection(page: string, name: string, text: string): string {
	const [begin, end] = [`<!-- generated: ${name} (npx node bench/page.ts) -->`, `<!-- end: ${name} -->`];
	const [from, to] = [page.indexOf(begin), page.indexOf(end)];
	if (from < 0 || to < from)
		throw new AlthingError("bench.no_markers", `The page has no markers ${begin} ... ${end}. Restore them.`);
	return [page.slice(0, from) + begin, text, page.slice(to)].join("\n\n");
}
