/** Finds, reads and replaces the fields of a message, also inside byte strings that hold canonical CBOR. */
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { Encodable } from "#crypto/encoding/cborWriter.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";

/** Keys from a message down to a field. In a list, `0` is the first entry and `-1` the last. */
export type Path = readonly string[];

export interface Field {
	readonly path: Path;
	readonly value: unknown;
}

/** The step of a path that decodes a byte string. */
const DECODED = "cbor";
/** The step of a path from a message to the blob beside it. */
export const BLOB = "@blob";

/** A message with its blob as one more field. */
export function contentOf({ message, blob }: Envelope<unknown>): object {
	return { ...(message as object), ...(blob === undefined ? {} : { [BLOB]: blob }) };
}

export function withContent<Message>(envelope: Envelope<Message>, content: unknown): Envelope<Message> {
	const { [BLOB]: blob, ...message } = content as { [BLOB]?: Uint8Array };
	return { ...envelope, message: message as Message, blob };
}

/** Every field below a value, parents first. Of a list, only the first and the last entry are visited. */
export function fieldsOf(value: unknown, above: Path = []): Field[] {
	return keysOf(value).flatMap((key) => {
		const field = { path: [...above, key], value: childOf(value, key) };
		if (field.value === undefined) return [];
		return [...(key === DECODED ? [] : [field]), ...fieldsOf(field.value, field.path)];
	});
}

export function valueAt(value: unknown, path: Path): unknown {
	return path.reduce(childOf, value);
}

/** A copy with one field replaced; `undefined` removes it. The field's parent must exist. */
export function replaced(value: unknown, [key, ...rest]: Path, replacement: unknown): unknown {
	if (key === undefined) return replacement;
	const child = replaced(childOf(value, key), rest, replacement);
	if (value instanceof Uint8Array) return encodeCanonical(child as Encodable);
	if (Array.isArray(value)) return value.toSpliced(Number(key), 1, ...(child === undefined ? [] : [child]));
	const { [key]: _, ...others } = value as Record<string, unknown>;
	return child === undefined ? others : { ...others, [key]: child };
}

/** The name of a field in a catalogue: `kind.list[].field`. */
export function nameOf(kind: string, path: Path): string {
	return kind + path.map((key) => (/^-?\d+$/.test(key) ? "[]" : `.${key}`)).join("");
}

export function isRecord(value: unknown): value is Record<string, unknown> {
	return typeof value === "object" && value !== null && !Array.isArray(value) && !ArrayBuffer.isView(value);
}

function keysOf(value: unknown): string[] {
	if (value instanceof Uint8Array) return [DECODED];
	if (Array.isArray(value)) return ["0", "-1"].slice(0, value.length);
	return isRecord(value) ? Object.keys(value).sort() : [];
}

function childOf(value: unknown, key: string): unknown {
	if (value instanceof Uint8Array) return key === DECODED ? decoded(value) : undefined;
	if (Array.isArray(value)) return value.at(Number(key));
	return isRecord(value) ? value[key] : undefined;
}

/** Shorter byte strings are bit sets, nonces and hashes, which would decode by chance now and then. */
const SHORTEST_ENCODED_BYTES = 33;

function decoded(bytes: Uint8Array): unknown {
	const isListOrMap = ((bytes[0] ?? 0) & 0xc0) === 0x80;
	if (!isListOrMap || bytes.length < SHORTEST_ENCODED_BYTES) return undefined;
	try {
		return decodeCanonical(bytes, bytes.length);
	} catch {
		return undefined;
	}
}
