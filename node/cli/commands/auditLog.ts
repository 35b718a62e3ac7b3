/** `althing audit tail`, `althing audit show` */
import { setTimeout } from "node:timers/promises";
import type { Command } from "commander";
import { AlthingError } from "../../../crypto/error.ts";
import type { ParamsOf, ResultOf } from "../../rpc/methods/index.ts";
import { parseInteger, parseTime } from "../common/arguments.ts";
import type { Bind, Session } from "../common/session.ts";
import { fields, figure, printable, shortId, shortPeer } from "../common/text.ts";

type ShownEntry = ResultOf<"audit.show">["entry"];

interface TailOptions
	extends Pick<ParamsOf<"audit.entries">, "from" | "job" | "dataset" | "actor" | "since" | "until"> {
	readonly lines?: number;
	readonly type?: string[];
	readonly follow?: boolean;
}

const LINES = 20;
const PAGE_ENTRIES = 1000;
const WAIT_SECONDS = 20;
/** Between pages: a busy log must not use up the calls that a token has in a second. */
const PAUSE_MS = 50;
/** Hashes and ids, which say nothing at a glance: `audit show` has them. */
const DETAILS = /Hash$|Ids?$|^(digest|note|root|sha256|dealing|event|extraDelta|configuration|rules)$/;

export function registerAuditLog(audit: Command, bind: Bind): void {
	bind<TailOptions>(
		audit
			.command("tail")
			.description("print the newest entries of the audit log, one a line")
			.option("-n, --lines <count>", `how many (default ${LINES}; all with --from or --since)`, parseInteger)
			.option("-f, --follow", "go on printing entries as they are written")
			.option("--from <index>", "read forward from this entry on", parseInteger)
			.option("--type <types...>", "such as job.ended, or job for all of that area")
			.option("--job <id>", "of this job")
			.option("--dataset <name>", "of this data set")
			.option("--actor <name>", "caused by this token or peer")
			.option("--since <time>", "read forward from this time on", parseTime)
			.option("--until <time>", "before this time", parseTime),
		(session, _, options) => tail(session, options),
	);

	bind(
		audit
			.command("show")
			.argument("<index>", "as `audit tail` prints it", parseInteger)
			.description("show one entry of the audit log with all its facts"),
		async ({ client, out }, [index]) => {
			const shown = await (await client()).call("audit.show", { index: Number(index) });
			out.result(shown, ({ entry: { facts, salt: _, ...header }, leafHash }) =>
				fields([...flattened(header), ...flattened(facts), ["leaf hash", leafHash]]),
			);
		},
	);
}

async function tail({ client, out }: Session, options: TailOptions): Promise<void> {
	const { type: types, job, dataset, actor, since, until, follow = false } = options;
	let from = options.from ?? (since === undefined ? undefined : 0);
	const lines = options.lines ?? (from === undefined ? LINES : Infinity);
	if (from === undefined && lines > PAGE_ENTRIES)
		throw new AlthingError(
			"usage.too_many_lines",
			`For more than the newest ${PAGE_ENTRIES} entries, say where to begin: --from or --since.`,
		);
	const node = await client();
	const filter = { types, job, dataset, actor, since, until, waitSeconds: follow ? WAIT_SECONDS : 0 };
	for (let printed = 0; ; ) {
		const limit = follow && from !== undefined ? PAGE_ENTRIES : Math.min(PAGE_ENTRIES, lines - printed);
		const { entries, next, size } = await node.call("audit.entries", { ...filter, from, limit });
		for (const entry of entries) out.line(entry, lineOf);
		printed += entries.length;
		from = next;
		if (!follow && (printed >= lines || next >= size)) {
			if (printed === 0) out.note(`None of the log's ${size} entries matches.`);
			return;
		}
		await setTimeout(PAUSE_MS);
	}
}

function lineOf({ index, time, type, actor, job, dataset, facts }: ShownEntry): string {
	const told = Object.entries({ actor, job, dataset, ...facts })
		.filter(([name, value]) => value !== undefined && !DETAILS.test(name))
		.map(([name, value]) => `${name}=${briefly(value)}`);
	return printable(
		`${String(index).padStart(6)}  ${time.slice(0, 19)}Z  ${type.padEnd(18)} ${told.join(" ")}`.trimEnd(),
	);
}

function briefly(value: unknown): string {
	if (typeof value === "number") return `${Number.isInteger(value) ? value : figure(value)}`;
	if (Array.isArray(value)) return `[${value.length}]`;
	if (typeof value === "object" && value !== null)
		return `(${Object.entries(value)
			.map(([name, inner]) => `${name}=${briefly(inner)}`)
			.join(" ")})`;
	const text = String(value);
	if (/^[0-9a-f]{32,}$/.test(text)) return shortId(text);
	if (/^12D3KooW\w{44}$/.test(text)) return shortPeer(text);
	// Quoted, so that no name passes for further facts.
	return /^[\w.:/@-]+$/.test(text) ? text : JSON.stringify(text);
}

/** A row for each value, under its dotted path. */
function flattened(value: object, path = ""): [string, string][] {
	const isNested = (inner: unknown): inner is object => typeof inner === "object" && inner !== null;
	return Object.entries(value).flatMap(([key, inner]): [string, string][] => {
		const name = printable(path + key);
		if (Array.isArray(inner) && !inner.some(isNested)) return [[name, inner.join(", ")]];
		return isNested(inner) ? flattened(inner, `${name}.`) : [[name, String(inner)]];
	});
}
