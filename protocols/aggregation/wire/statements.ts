/** Signing, verifying, decoding and forwarding of signed statements. */
import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { Encodable } from "#crypto/encoding/cborWriter.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { type SigningKey, verification, verifySignature } from "#crypto/primitives/identity.ts";
import { decodeMessageOf } from "../../wire.ts";
import type { PublicComputations } from "./computations.ts";
import { DOMAIN } from "./sessionId.ts";

/** The longest statement is a sharing with the maximum number of holders and mates. */
const MAX_STATEMENT_BYTES = 16 * 1024;

export type Statement = { readonly kind: string; readonly author: string; readonly signature: Uint8Array };
type Unsigned<T extends Statement> = T extends Statement ? Omit<T, "signature" | "author"> : never;

/** Signs a statement as `key`'s peer. */
export function signStatement<T extends Statement>(key: SigningKey, unsigned: Unsigned<T>): T {
	const fields = { ...unsigned, author: key.peer };
	return { ...fields, signature: key.sign(statementBytes(fields)) } as unknown as T;
}

/** Statements are immutable, so verification results can be cached. */
const authentic = new WeakMap<Statement, boolean>();

/** True when the statement was signed by its author. */
export function isAuthentic(statement: Statement): boolean {
	const known = authentic.get(statement);
	if (known !== undefined) {
		verification.asked++;
		return known;
	}
	const { signature, ...fields } = statement;
	const result = verifySignature(statement.author, statementBytes(fields), signature);
	authentic.set(statement, result);
	return result;
}

function statementBytes(fields: object): Uint8Array {
	return encodeCanonical([DOMAIN, fields as { [key: string]: Encodable }]);
}

const encoded = new WeakMap<object, Uint8Array>();

/**
 * Returns a statement's canonical bytes, including its signature. Neither the bytes nor the statement may be
 * modified afterward.
 */
export function canonical(statement: object): Uint8Array {
	return encoded.getOrInsertComputed(statement, () =>
		encodeCanonical(statement as { [key: string]: Encodable }),
	);
}

const hashes = new WeakMap<object, Uint8Array>();

/** SHA-256 of a statement's canonical bytes. */
export function statementHash(statement: object): Uint8Array {
	return hashes.getOrInsertComputed(statement, () => sha256(canonical(statement)));
}

/** The statement inside each {@link carried} schema, for the message tables of the specification. */
export const carriedSchemas = new WeakMap<object, z.ZodType>();

/**
 * The schema of a statement embedded as its canonical bytes, so that it can be forwarded and hashed without
 * re-encoding.
 */
export function carried<T extends Statement>(
	schema: z.ZodType<T>,
	computations: PublicComputations,
): z.ZodType<T, Uint8Array> {
	const carrier = z
		.custom<Uint8Array>((value) => value instanceof Uint8Array, "must be the bytes of a statement")
		.transform((bytes, context): T => {
			try {
				return computations.once(
					"statement",
					() => [bytes],
					() => read(schema, bytes),
				);
			} catch (error) {
				context.addIssue({ code: "custom", message: error instanceof Error ? error.message : "unreadable" });
				return z.NEVER;
			}
		});
	carriedSchemas.set(carrier, schema);
	return carrier;
}

function read<T extends Statement>(schema: z.ZodType<T>, inMessage: Uint8Array): T {
	// A statement outlives the message that carries it.
	const bytes = inMessage.slice();
	const statement = decodeMessageOf("aggregation", schema, bytes, MAX_STATEMENT_BYTES, "views");
	encoded.set(statement, bytes);
	hashes.set(statement, sha256(bytes));
	return statement;
}
