/** Reads the registers that are stored only in the audit log. */
import type { Statement } from "#src/audit/declarations/statement.ts";
import type { Entry, EntryType } from "#src/audit/entry.ts";
import { call } from "../../rpc/call.ts";
import { type Query, useLive } from "../../rpc/hooks.ts";

/** Colleagues' entries cause no event of their own. */
export const WHEN_RECORDED = { on: ["compliance.", "federation."], everyMs: 60_000 };
const PAGE_ENTRIES = 1000;

export interface KnownDataset {
	readonly name: string;
	readonly standing: "registered" | "removed" | "erased";
	readonly statement: Statement;
	readonly stated: Entry<"processing.stated"> | undefined;
}

/** Returns all entries of some types, oldest first. */
async function readEntries<Type extends EntryType>(
	types: Type[],
	signal: AbortSignal,
): Promise<Entry<Type>[]> {
	const all: Entry<Type>[] = [];
	while (true) {
		const { entries } = await call(
			"audit.entries",
			{ types, limit: PAGE_ENTRIES, to: all[0]?.index },
			signal,
		);
		all.unshift(...(entries as Entry<Type>[]));
		if (entries.length < PAGE_ENTRIES) return all;
	}
}

export function useEntries<Type extends EntryType>(...types: Type[]): Query<Entry<Type>[]> {
	return useLive(types.join(), (signal) => readEntries(types, signal), WHEN_RECORDED);
}

/** Returns the registered datasets and then the former ones, whose models and records of processing remain. */
export function useKnownDatasets(): Query<KnownDataset[]> {
	async function load(signal: AbortSignal): Promise<KnownDataset[]> {
		const [{ datasets }, changes, statements] = await Promise.all([
			call("data.list", {}, signal),
			readEntries(["data.removed", "erasure.ordered"], signal),
			readEntries(["processing.stated"], signal),
		]);

		const registered = datasets.map(({ name }) => name);
		const names = new Set([...registered, ...changes.flatMap(({ dataset }) => dataset ?? [])]);
		return [...names].map((name) => {
			const isErased = changes.findLast(({ dataset }) => dataset === name)?.type === "erasure.ordered";
			const former = isErased ? "erased" : "removed";
			const stated = statements.findLast(({ dataset }) => dataset === name);
			return {
				name,
				standing: registered.includes(name) ? "registered" : former,
				statement: stated?.facts ?? {},
				stated,
			};
		});
	}
	return useLive("datasets", load, WHEN_RECORDED);
}
