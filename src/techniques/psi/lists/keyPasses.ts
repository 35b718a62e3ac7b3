/** The streaming passes over a dataset's keys. */

import { chunksUntil } from "#src/data/cancellation.ts";
import type { RecordSource } from "#src/data/columns.ts";
import type { KeyForms } from "#src/data/keys/keyForms.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { type KeyReportRequest, reportOnKeys } from "../report/keyReport.ts";
import { areUsable } from "../report/outcomes.ts";
import type { KeyReport } from "../report/schema.ts";
import { type CommonFileRequest, type CommonRecords, writeCommonRecords } from "./commonRecords.ts";
import { type KeyBlock, keyBlocks } from "./keyBlocks.ts";
import { type KeyListRequest, type ListedKeys, listKeys } from "./keyList.ts";

/** The request and result of each kind of pass. */
interface KeyPasses {
	/** Hashes all keys. */
	readonly list: { readonly request: KeyListRequest; readonly result: ListedKeys };
	/** Writes the intersection to a CSV file. */
	readonly write: { readonly request: CommonFileRequest; readonly result: CommonRecords };
	/** Reports to the operator how keys are read. */
	readonly report: { readonly request: KeyReportRequest; readonly result: KeyReport };
	/** Finds out whether a job can use the keys at all. */
	readonly check: { readonly request: KeyForms; readonly result: boolean };
}
type Kind = keyof KeyPasses;
export type KeyPass<K extends Kind = Kind> = {
	readonly [Each in K]: { readonly kind: Each; readonly request: KeyPasses[Each]["request"] };
}[K];
export type KeyPassResult<K extends Kind = Kind> = KeyPasses[K]["result"];

/**
 * @param numberOf see {@link listKeys}
 * @param positionOf see {@link writeCommonRecords}
 * @throws AlthingError `psi.same_keys`, `data.changed`, and any error of the source
 */
export function passOverKeys(
	keys: AsyncIterable<readonly string[]>,
	pass: KeyPass,
	numberOf?: (record: number) => number,
	positionOf?: (record: number) => number,
): Promise<KeyPassResult> {
	switch (pass.kind) {
		case "list":
			return listKeys(keys, pass.request, numberOf);
		case "write":
			return writeCommonRecords(keys, pass.request, positionOf);
		case "report":
			return reportOnKeys(keys, pass.request);
		case "check":
			return areUsable(keys, pass.request);
	}
}

/** Returns the column that a pass needs in addition to the keys. */
export function columnIn(pass: KeyPass): string | undefined {
	return pass.kind === "list" ? pass.request.sum?.value?.column : undefined;
}

/**
 * A pass over a source with a key column. Reports and checks read every row, so they reveal nothing about a cohort.
 * @param source opened with the registered schema
 * @param schema the registered schema, or an effective one that selects a cohort
 * @throws AlthingError `psi.no_column`, and as {@link passOverKeys}
 */
export function passOver(
	source: RecordSource,
	schema: DatasetSchema,
	pass: KeyPass,
	signal?: AbortSignal,
): Promise<KeyPassResult> {
	if (pass.kind === "report" || pass.kind === "check") return passOverKeys(keysOf(source, signal), pass);
	let block: KeyBlock;
	let first = 0;
	async function* keys() {
		for await (block of keyBlocks(source, schema, columnIn(pass), signal)) {
			yield block.keys;
			first += block.keys.length;
		}
	}
	return passOverKeys(
		keys(),
		pass,
		(record) => block.values[record - first]!,
		(record) => block.positions[record - first]!,
	);
}

/** Yields the keys of a source that has a key column. */
async function* keysOf(source: RecordSource, signal?: AbortSignal): AsyncIterable<readonly string[]> {
	for await (const { keys = [] } of chunksUntil(source, signal)) yield keys;
}
