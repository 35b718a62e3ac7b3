/** Converts the page's query string to an audit log filter. */
import type { EntryType } from "#src/audit/entry.ts";
import type { ParamsOf } from "../../rpc/types.ts";

export const PAGE_ENTRIES = 25;

type AreaOf<Type> = Type extends `${infer Area}.${string}` ? Area : never;
/** Entry types or areas by title. The first is the default, and an empty list means all. */
export type Kinds = Readonly<Record<string, readonly (EntryType | AreaOf<EntryType>)[]>>;

const EVENTS = {
	Jobs: ["job", "approval", "code", "schedule", "release", "model"],
	"Budgets and data": ["budget", "data"],
	Federation: ["charter", "key", "peer", "messages"],
	Access: ["token", "session", "auth", "trainer", "rpc.refused"],
	Compliance: ["compliance", "attestation", "observed", "processing", "request", "erasure", "report"],
	Node: ["node", "store", "backup", "log", "egress", "alert"],
} satisfies Kinds;

/** RPC calls are hidden by default, because the dashboard's own would bury everything else. */
export const ALL_KINDS: Kinds = {
	"All except RPC calls": Object.values(EVENTS).flat(),
	All: [],
	...EVENTS,
	Calls: ["rpc"],
};

const DEPARTURES = {
	Results: ["release.made"],
	"To members": ["messages.sent", "key.used"],
	"To other systems": ["egress.sent"],
	Exports: ["model.exported", "log.exported", "report.made", "backup.made"],
} satisfies Kinds;

export const DEPARTURE_KINDS: Kinds = { All: Object.values(DEPARTURES).flat(), ...DEPARTURES };

/** Requests one entry more than a page, to detect whether older ones exist. */
export function selectionOf(query: URLSearchParams, kinds: Kinds): ParamsOf<"audit.entries"> {
	const given = (name: string) => query.get(name)?.trim() || undefined;
	const choices = Object.entries(kinds);
	const [, types = []] = choices.find(([title]) => title === given("kind")) ?? choices[0] ?? [];
	// The end of that day, in the browser's time zone.
	const untilMs = Date.parse(`${given("until")}T24:00`);
	return {
		limit: PAGE_ENTRIES + 1,
		types: types.length === 0 ? undefined : [...types],
		job: given("job"),
		dataset: given("dataset"),
		actor: given("actor"),
		until: Number.isNaN(untilMs) ? undefined : new Date(untilMs).toISOString(),
		to: /^\d+$/.test(given("to") ?? "") ? Number(given("to")) : undefined,
	};
}
