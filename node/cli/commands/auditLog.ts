/** `althing audit tail` and `althing audit show`: print audit log entries. */
import { setTimeout } from "node:timers/promises";
import type { Command } from "commander";
import { AlthingError } from "#crypto/error.ts";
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
/** Pause between pages, so that a busy log does not exhaust the token's rate limit. */
const PAUSE_MS = 50;
/** Hashes and IDs, which `audit tail` omits for readability. `audit show` prints them. */
const DETAILS = /Hash$|Ids?$|^(digest|note|root|sha256|dealing|event|extraDelta|configuration|rules)$/;
/** The facts that the log counts from 0, and all output for people from 1. */
const COUNTED_FROM_0 = new Set(["round", "attempt"]);

export function registerAuditLog(audit: Command, bind: Bind): void {
	bind<TailOptions>(
		audit
			.command("tail")
			.description("print the latest audit log entries, one per line")
			.option(
				"-n, --lines <count>",
				`number of entries (default: ${LINES}; all with --from or --since)`,
				parseInteger,
			)
			.option("-f, --follow", "keep printing new entries as they are written")
			.option("--from <index>", "start at this entry", parseInteger)
			.option("--type <types...>", "filter by type, e.g. job.ended, or job for all job entries")
			.option("--job <id>", "filter by job")
			.option("--dataset <name>", "filter by dataset")
			.option("--actor <name>", "filter by the person, token or peer that caused the entry")
			.option("--since <time>", "start at this time", parseTime)
			.option("--until <time>", "stop before this time", parseTime),
		(session, _, options) => tail(session, options),
	);

	bind(
		audit
			.command("show")
			.argument("<index>", "index of the entry, as printed by `audit tail`", parseInteger)
			.description("show one audit log entry in full"),
		async ({ client, out }, [index]) => {
			const shown = await (await client()).call("audit.show", { index: Number(index) });
			out.result(shown, ({ entry: { facts, salt: _, ...header }, leafHash }) =>
				fields([
					...flattened(header),
					...flattened(renumbered(facts, (shown, stored) => `${shown} (stored as ${stored})`)),
					["leaf hash", leafHash],
				]),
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
			`To print more than the latest ${PAGE_ENTRIES} entries, set a starting point with --from or --since.`,
		);
	const node = await client();
	const filter = { types, job, dataset, actor, since, until, waitSeconds: follow ? WAIT_SECONDS : 0 };
	for (let printed = 0; ;) {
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
	const told = Object.entries({ actor, job, dataset, ...renumbered(facts, (shown) => shown) })
		.filter(([name, value]) => value !== undefined && !DETAILS.test(name))
		.map(([name, value]) => `${name}=${briefly(value)}`);
	return printable(
		`${String(index).padStart(6)}  ${time.slice(0, 19)}Z  ${type.padEnd(18)} ${told.join(" ")}`.trimEnd(),
	);
}

/** Returns the facts with rounds and attempts counted from 1, as `write` states them. */
function renumbered(facts: object, write: (shown: number, stored: number) => number | string): object {
	return Object.fromEntries(
		Object.entries(facts).map(([name, value]) => [
			name,
			COUNTED_FROM_0.has(name) && typeof value === "number" ? write(value + 1, value) : value,
		]),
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
	// Quote the value so that it cannot pose as additional fields.
	return /^[\w.:/@-]+$/.test(text) ? text : JSON.stringify(text);
}

/** Returns one row per value, keyed by its dotted path. */
function flattened(value: object, path = ""): [string, string][] {
	const isNested = (inner: unknown): inner is object => typeof inner === "object" && inner !== null;
	return Object.entries(value).flatMap(([key, inner]): [string, string][] => {
		const name = printable(path + key);
		if (Array.isArray(inner) && !inner.some(isNested)) return [[name, inner.join(", ")]];
		return isNested(inner) ? flattened(inner, `${name}.`) : [[name, String(inner)]];
	});
}
