/** Names the journal records of a job's agreement, and reads the specification in its proposal. */

import { decodeCanonical } from "#crypto/encoding/cbor.ts";
import type { JobProposal } from "#protocols/agreement/index.ts";
import {
	checkSignedJob,
	type ResolvedSpecification,
	resolveSpecification,
} from "#src/catalog/specification.ts";
import { defineRecordKind, type RecordKind, subkindOf } from "../../api/restoreRules.ts";

/**
 * The kind of the agreement's journal records. A node that is restored from a backup has a new identity, so
 * it discards them.
 */
export const AGREEMENT = defineRecordKind("agreement", "discard");

/** Returns the journal record kind of one job's agreement, which is also the name of its network channel. */
export function agreementKind(jobId: string): RecordKind {
	return subkindOf(AGREEMENT, jobId);
}

/**
 * Decodes and resolves the specification inside a proposal.
 * @throws AlthingError `job.invalid`, `encoding.*`
 */
export function specOf(proposal: Pick<JobProposal, "spec">): ResolvedSpecification {
	return resolveSpecification(checkSignedJob(decodeCanonical(proposal.spec)));
}
