/** Applies the rules of restoreRules.ts. A rule exists once its module is loaded, so this one loads them all. */
import {
	DATA_FILES,
	type Loss,
	type RestoreRule,
	ruleOfDataFile,
	ruleOfRecordKind,
} from "../api/restoreRules.ts";
import { COLLECTIONS } from "../store/collection.ts";
import { rewriteStore, type StoreOptions } from "../store/index.ts";

// The daemon, and the parts that it loads on demand. The bundler would drop static imports whose names are unused.
await Promise.all([
	import("../daemon/daemon.ts"),
	import("../compliance/controls/controlService.ts"),
	import("../integrations/alerts/alerts.ts"),
	import("../integrations/mlflow/tracking.ts"),
	import("../training/again/earlierTrainings.ts"),
	import("../training/fileReadings.ts"),
]);

/**
 * Rewrites a closed store so that it holds only what a restored node keeps.
 * @returns the losses that apply to this store, with repetitions removed
 * @throws AlthingError as {@link rewriteStore}
 */
export async function applyRules(location: Pick<StoreOptions, "directory" | "key">): Promise<Loss[]> {
	// A backup has no index, so it does not show which of these were in use.
	const applied = new Set<RestoreRule>(
		[...COLLECTIONS.values()].flatMap(({ durability, restore }) => (durability === "index" ? restore : [])),
	);
	const unknown = new Set<string>();
	const note = (name: string, rule: RestoreRule | undefined) =>
		rule ? applied.add(rule) : unknown.add(name);

	await rewriteStore(location, {
		record(record) {
			const rule = ruleOfRecordKind(record.kind);
			note(record.kind.replace(/\/.*/s, ""), rule);
			return rule === "keep" ? record : undefined;
		},
		value({ collection, key, value }) {
			const definition = COLLECTIONS.get(collection);
			note(collection, definition?.restore);
			if (definition === undefined) return undefined;

			const { restore, schema } = definition;
			if (typeof restore === "string") return restore === "keep" ? value : undefined;
			// The journal also holds the earlier values of a key, which may have had another shape.
			const { data } = schema.safeParse(value);
			return "keepAs" in restore && data !== undefined ? restore.keepAs(data, key) : undefined;
		},
	});

	const losses = [...applied].filter((rule) => typeof rule !== "string");
	return unknown.size === 0 ? losses : [...losses, unknownRecords([...unknown].sort())];
}

/** Returns the entries of a data directory that have no rule. */
export function otherFilesAmong(entries: readonly string[]): string[] {
	return entries.filter((name) => ruleOfDataFile(name) === undefined);
}

/** @param entries the names in the data directory at the time of the backup; by default, all that it may have had */
export function lostFilesAmong(entries: readonly string[] = [...DATA_FILES.keys()]): Loss[] {
	const losses = [...new Set(entries.map(ruleOfDataFile))].filter((rule) => typeof rule === "object");
	const others = otherFilesAmong(entries);
	if (others.length === 0) return losses;
	return [...losses, { subject: "Other files", advice: `The backup does not hold ${others.join(", ")}.` }];
}

function unknownRecords(names: readonly string[]): Loss {
	return {
		subject: "Unknown records",
		advice: `This release does not know ${names.join(", ")}, and left them out. To keep them, restore with the release that made the backup.`,
	};
}
