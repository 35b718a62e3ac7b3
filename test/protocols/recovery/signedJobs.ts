/** Jobs as the members of a federation hold them. */
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { jobIdOf, signProposal, signResponse } from "#protocols/agreement/messages.ts";
import type { Evidence } from "#protocols/recovery/messages.ts";

export const federationId = "cd".repeat(32);
let serial = 0;

/** Returns a new job that one member has submitted, and another may have accepted. */
export function signedJob(
	submitter: SigningKey,
	accepting: SigningKey | undefined,
	spec: Uint8Array = Uint8Array.of(1),
): Evidence & { jobId: string } {
	const proposal = signProposal(submitter, {
		federationId,
		charterHash: new Uint8Array(32),
		spec,
		createdAt: new Date(serial++ * 1000).toISOString(),
		nonce: new Uint8Array(16),
	});
	const jobId = jobIdOf(proposal);
	const response = { jobId, accept: true, commitment: new Uint8Array(32), reason: "" };
	const acceptance = accepting && signResponse(proposal, accepting, response);
	return { jobId, proposal, acceptance, participants: [], largestSize: 1 };
}
