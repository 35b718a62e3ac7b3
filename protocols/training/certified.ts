/**
 * The proof that a round's result is final: the consensus decision on the next round, which starts from that
 * result.
 */
import { z } from "zod";
import { equalBytes } from "../../crypto/encoding/cbor.ts";
import { type SumValue, sumValueSchema, valueHash } from "../aggregation/index.ts";
import {
	type Certificate,
	certificateSchema,
	type Electorate,
	isCertified,
	quorumCertificateSchema,
	quorumOfAll,
	type Slot,
} from "../decision/index.ts";
import { resultHash, roundResultSchema } from "./result.ts";

const proofSchema = z.union([
	/** The next round's value and its consensus certificate. */
	z.strictObject({ next: sumValueSchema, certificate: certificateSchema }),
	/** Format 1: a vote on the result itself. */
	z.strictObject({ votes: quorumCertificateSchema }),
]);

export const certifiedResultSchema = z.strictObject({ content: roundResultSchema, proof: proofSchema });
export type CertifiedResult = z.infer<typeof certifiedResultSchema>;

export interface JobName {
	readonly federationId: string;
	readonly jobId: string;
}

/**
 * Returns the consensus instance of a round. It decides the previous result and the contributions to the next
 * sum.
 */
export function stepSlot({ federationId, jobId }: JobName, round: number): Slot {
	return { scope: federationId, subject: "step", instance: `${jobId}/${round}` };
}

export function proofOf(next: SumValue, certificate: Certificate): CertifiedResult["proof"] {
	return { next, certificate };
}

/** Whether a quorum of the job's participants certifies the result. Only a stored job can have a proof of format 1. */
export function isCertifiedResult(
	job: JobName & { readonly electorate: Electorate },
	{ content, proof }: CertifiedResult,
): boolean {
	const { jobId, electorate } = job;
	if (content.jobId !== jobId || "votes" in proof) return false;
	const { next, certificate } = proof;
	const { statement } = certificate;
	return (
		statement.kind === "final" &&
		equalBytes(next.from, resultHash(content)) &&
		equalBytes(statement.value, valueHash(next)) &&
		isCertified(electorate.members, quorumOfAll(electorate), stepSlot(job, content.round + 1), certificate)
	);
}
