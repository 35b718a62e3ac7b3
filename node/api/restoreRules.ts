/**
 * What `althing restore` does with each thing that a node stores. A collection, a kind of journal record or an entry of
 * the data directory cannot be used without a rule, which stands beside its definition:
 *
 *     const MODELS = defineCollection("models", modelSchema, "keep");
 *     const VOTES = defineRecordKind("vote", "discard");
 *     const TOKENS = defineDataFile("tokens.json", { subject: "Tokens", advice: "Create them again." });
 *
 * A restored node has a new identity, and does not know what happened after the backup. Keep whatever limits it or tells
 * its history. Never keep a permission, which may have been revoked or used up since.
 */

/** A difference that users notice after a restore, and that `restore` therefore prints. */
export interface Loss {
	/** A short heading. */
	readonly subject: string;
	/** What is different, and what to do about it, in sentences. */
	readonly advice: string;
}

/** Use `discard` only for what nobody will miss, such as a cache or the working state of a protocol. */
export type RestoreRule = "keep" | "discard" | Loss;

/** A collection's loss may be partial. */
export interface PartialLoss<Value> extends Loss {
	/** Returns what the restored node gets in place of a value, or undefined for nothing. */
	keepAs(value: Value, key: string): Value | undefined;
}

declare const declared: unique symbol;

/** A kind of journal record that has a rule. */
export type RecordKind = string & { readonly [declared]: "record kind" };

const recordKinds = new Map<string, RestoreRule>();
const dataFiles = new Map<string, RestoreRule>();

/** Call it at the top level of a module. The rule also covers the kind's {@link subkindOf subkinds}. */
export function defineRecordKind(name: string, rule: RestoreRule): RecordKind {
	recordKinds.set(name, rule);
	return name as RecordKind;
}

/** Returns the kind for the records of one job. */
export function subkindOf(kind: RecordKind, jobId: string): RecordKind {
	return `${kind}/${jobId}` as RecordKind;
}

export function ruleOfRecordKind(kind: string): RestoreRule | undefined {
	return recordKinds.get(kind.replace(/\/.*/s, ""));
}

/**
 * Names a file or folder directly in the data directory. Call it at the top level of a module. A backup holds only the
 * entries that are kept.
 */
export function defineDataFile<Name extends string>(name: Name, rule: RestoreRule): Name {
	dataFiles.set(name, rule);
	return name;
}

/**
 * The rule of an entry that is not kept also covers its name with the suffixes that the node adds, such as `node.log.1`.
 * It does not cover an operator's `keys.pem`.
 */
export function ruleOfDataFile(name: string): RestoreRule | undefined {
	const ofBase = dataFiles.get(name.replace(/(\.(\d+|[0-9a-f]{16}|next|takeover))+$/, ""));
	return dataFiles.get(name) ?? (ofBase === "keep" ? undefined : ofBase);
}

export const DATA_FILES: ReadonlyMap<string, RestoreRule> = dataFiles;
