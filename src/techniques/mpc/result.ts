/** Decodes the outputs that a party learned from a computation. */
import { z } from "zod";
import { decodeCanonical } from "#crypto/encoding/cbor.ts";

const resultSchema = z.record(z.string(), z.array(z.string()));

/** Decodes the result of `PartyHost.open` into signed integers by output name. */
export function readResult(result: Uint8Array): Record<string, bigint[]> {
	const named = Object.entries(resultSchema.parse(decodeCanonical(result)));
	return Object.fromEntries(named.map(([name, values]) => [name, values.map(BigInt)]));
}
