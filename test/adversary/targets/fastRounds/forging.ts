/** What a cheater does beyond changing a field: it updates the hashes that depend on it, and votes for what it proposed. */
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { sharingTree } from "#crypto/sharing/verifiableSharing.ts";
import type { FastContext } from "#protocols/aggregation/fast/context.ts";
import type { Dealing } from "#protocols/aggregation/fast/messages.ts";
import { type Proposed, signProposal } from "#protocols/aggregation/fast/proposal.ts";
import { valueHash } from "#protocols/aggregation/index.ts";
import type { Statement } from "#protocols/aggregation/wire/statements.ts";
import { resign } from "#test/protocols/aggregation/corruption.ts";
import { isSame } from "../../harness/changes.ts";
import { withChangedValues } from "../shared/changedValues.ts";
import type { Viewed } from "./messages.ts";

/** @param keys the cheaters' */
export function withFittingHashes(changed: Viewed, original: Viewed, keys: readonly SigningKey[]): Viewed {
	return withFittingVotes(withFittingBody(changed, original, keys), original);
}

function withFittingBody(changed: Viewed, original: Viewed, keys: readonly SigningKey[]): Viewed {
	if (changed.kind === "input" && original.kind === "input")
		return { ...changed, dealing: fitting(changed.dealing, original.dealing, keys) };
	if (changed.kind === "screen" && original.kind === "screen")
		return {
			...changed,
			dealings: changed.dealings.map((one, at) => fitting(one, original.dealings[at], keys)),
		};
	if (changed.kind !== "propose" || original.kind !== "propose") return changed;
	const { origin, proposal } = reproposed(changed, original, keys);
	const values = changed.decision?.values.map((value) =>
		value.sum && isSame(value.sum.proposalHash, original.origin.proposalHash)
			? { ...value, sum: { ...value.sum, proposalHash: origin.proposalHash } }
			: value,
	);
	const decision = changed.decision && values && { ...changed.decision, values };
	return { ...changed, origin, proposal, ...(decision && { decision }) };
}

/** The proposal's hash covers the signatures in it, so they cannot be left to the sweep. */
function reproposed(changed: Proposed, original: Proposed, keys: readonly SigningKey[]): Proposed {
	const self = keys.find(({ peer }) => peer === original.origin.author);
	if (self === undefined || !isSame(changed.origin, original.origin)) return changed;
	const { dealings, transcript } = changed.proposal;
	const before = original.proposal.transcript;
	const signed = transcript && {
		...transcript,
		metas: transcript.metas.map((one, at) => signedAgain(one, before?.metas[at], keys)),
		statements: transcript.statements.map((one, at) => signedAgain(one, before?.statements[at], keys)),
	};
	return signProposal({ sid: original.origin.sidPre, config: { self } } as FastContext, {
		...changed.proposal,
		dealings: dealings.map((one, at) => fitting(one, original.proposal.dealings[at], keys)),
		...(signed && { transcript: signed }),
	});
}

function fitting(changed: Dealing, original: Dealing | undefined, keys: readonly SigningKey[]): Dealing {
	const { bundle, leaves, sealed } = changed;
	const fits =
		isSame(bundle, original?.bundle) &&
		leaves.length === original?.leaves.length &&
		sealed.length === original.sealed.length;
	const rooted = fits ? { ...bundle, root: sharingTree(leaves, sealed).root } : bundle;
	return { ...changed, bundle: signedAgain(rooted, original?.bundle, keys) };
}

/** A signature that was replaced on purpose stays. */
function signedAgain<T extends Statement>(
	changed: T,
	original: T | undefined,
	keys: readonly SigningKey[],
): T {
	const key = keys.find(({ peer }) => peer === changed.author);
	return key !== undefined && isSame(changed.signature, original?.signature) ? resign(key, changed) : changed;
}

function withFittingVotes(changed: Viewed, { decision: before }: Viewed): Viewed {
	const { decision } = changed;
	if (decision === undefined || before === undefined) return changed;
	const message = withChangedValues(
		decision.message,
		before.values.map(valueHash),
		decision.values.map(valueHash),
	);
	return { ...changed, decision: { ...decision, message } };
}
