/**
 * Carries the evidence of releases into a restored node, for `budget audit`. The protocol records themselves
 * are dropped, because the new identity must not resume those jobs.
 */
import { z } from "zod";
import { certifiedRound } from "#src/privacy/budget/audit.ts";
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { Executed } from "../../src/privacy/budget/audit.ts";
import { defineRecordKind, type RecordKind } from "../api/restoreRules.ts";
import type { Journal } from "../store/journal.ts";

/** Each restore writes these records anew, with those of the earlier ones among them. */
export const PROOFS_KIND = defineRecordKind("restored-proofs", "discard");
/** Keeps a journal record below 1 MiB. */
const ROUNDS_PER_RECORD = 2000;

const count = z.int().min(0);
const proofsSchema = z.strictObject({
	rounds: z.array(certifiedRound),
	dead: z.array(z.strictObject({ jobId: z.string(), round: count, attempt: count })),
	entriesWithoutProofs: count,
});

/**
 * Appends the evidence to the journal. It always writes at least one record, which shows that this restore
 * kept the evidence.
 */
export async function keepProofs(
	journal: Pick<Journal<RecordKind>, "append">,
	{ rounds, dead, entriesWithoutProofs = 0 }: Executed,
): Promise<void> {
	for (let first = 0; first < Math.max(1, rounds.length, dead.length); first += ROUNDS_PER_RECORD) {
		const part = <Item>(items: readonly Item[]) => items.slice(first, first + ROUNDS_PER_RECORD);
		const proofs = { rounds: part(rounds), dead: part(dead), entriesWithoutProofs };
		await journal.append(PROOFS_KIND, encodeCanonical(proofs as never));
	}
}

export function decodeProofs(body: Uint8Array): z.infer<typeof proofsSchema> {
	return proofsSchema.parse(decodeCanonical(body));
}
