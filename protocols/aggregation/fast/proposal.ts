/** The hash of a fast session's proposal, and the checks that need no secret. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { transcriptFlaw, type ValidationScope } from "../inputValidation/index.ts";
import type { ProposalHeader } from "../wire/messages.ts";
import { DOMAIN } from "../wire/sessionId.ts";
import { canonical, isAuthentic, signStatement } from "../wire/statements.ts";
import type { FastContext } from "./context.ts";
import { dealingsFlaw } from "./dealing.ts";
import type { FastMessageOf, FastProposal } from "./messages.ts";

export type Proposed = FastMessageOf<"propose">;

function hashOfProposal(sid: Uint8Array, proposal: FastProposal): Uint8Array {
	return hashFields(`${DOMAIN}/fast/proposal`, sid, canonical(proposal));
}

/** Signs a proposal as the leader. Its header names `sid`, so that it cannot contradict that of a full session. */
export function signProposal({ sid, config }: FastContext, proposal: FastProposal): Proposed {
	const header = { kind: "proposal", sidPre: sid, proposalHash: hashOfProposal(sid, proposal) } as const;
	return { kind: "propose", proposal, origin: signStatement<ProposalHeader>(config.self, header) };
}

/**
 * Returns why a proposal is invalid, or undefined.
 * @param scope set if inputs are validated
 */
export function proposalFlaw(
	context: FastContext,
	{ proposal, origin }: Proposed,
	scope: ValidationScope | undefined,
): string | undefined {
	const { sid, coordinator, selected, slices } = context;
	const { dealings, sliceHashes, transcript } = proposal;
	const isSigned =
		origin.author === coordinator &&
		equalBytes(origin.sidPre, sid) &&
		equalBytes(origin.proposalHash, hashOfProposal(sid, proposal)) &&
		isAuthentic(origin);
	if (!isSigned) return "its leader did not sign it for this session";
	if (sliceHashes.length !== slices.length) return "it has the wrong number of slices";
	const flaw = dealingsFlaw(context, dealings);
	if (flaw !== undefined) return flaw;
	if (scope === undefined)
		return transcript && "it has a validation transcript, but inputs are not validated";
	if (transcript === undefined) return "its validation transcript is missing";
	const { statements, leftOut, edges } = transcript;
	if (statements.length !== selected.length || leftOut.length > 0 || edges.length > 0)
		return "its validation transcript does not accept every input";
	return transcriptFlaw(scope, transcript);
}
