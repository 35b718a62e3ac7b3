/** The streaming passes over a dataset's keys. */
import { AlthingError } from "../../../../crypto/error.ts";
import { chunksUntil } from "../../../data/batches/streamedPass.ts";
import type { RecordSource } from "../../../data/columns.ts";
import type { KeyForms } from "../../../data/keys/keyForms.ts";
import { type KeyReportRequest, reportOnKeys } from "../report/keyReport.ts";
import { areUsable } from "../report/outcomes.ts";
import type { KeyReport } from "../report/schema.ts";
import { type CommonFileRequest, type CommonRecords, writeCommonRecords } from "./commonRecords.ts";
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
 * @throws AlthingError `psi.same_keys`, `data.changed`, and any error of the source
 */
export function passOverKeys(
	keys: AsyncIterable<readonly string[]>,
	pass: KeyPass,
	numberOf?: (record: number) => number,
): Promise<KeyPassResult> {
	switch (pass.kind) {
		case "list":
			return listKeys(keys, pass.request, numberOf);
		case "write":
			return writeCommonRecords(keys, pass.request);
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
 * A pass over a source with a key column.
 * @throws AlthingError `psi.no_column`, and as {@link passOverKeys}
 */
export function passOver(source: RecordSource, pass: KeyPass, signal?: AbortSignal): Promise<KeyPassResult> {
	const column = columnIn(pass);
	if (column === undefined) return passOverKeys(keysOf(source, signal), pass);
	const place = source.columns.indexOf(column);
	if (place < 0)
		throw new AlthingError("psi.no_column", `The records have no column "${column}" to add up.`, { column });
	let block = { first: 0, values: new Float64Array() };
	const keys = async function* () {
		let first = 0;
		for await (const { keys: some = [], columns } of chunksUntil(source, signal)) {
			block = { first, values: columns[place] as Float64Array<ArrayBuffer> };
			yield some;
			first += some.length;
		}
	};
	return passOverKeys(keys(), pass, (record) => block.values[record - block.first] as number);
}

/** Yields the keys of a source that has a key column. */
async function* keysOf(source: RecordSource, signal?: AbortSignal): AsyncIterable<readonly string[]> {
	for await (const { keys = [] } of chunksUntil(source, signal)) yield keys;
}
