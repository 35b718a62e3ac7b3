/** What a cheater does beyond changing a field: it updates the hashes that depend on it, and votes for what it proposed. */
import { toHex } from "#crypto/encoding/cbor.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { sharingTree } from "#crypto/sharing/verifiableSharing.ts";
import { shareSetHashOf } from "#protocols/aggregation/cohort/cohort.ts";
import { valueHash } from "#protocols/aggregation/index.ts";
import { transcriptHash } from "#protocols/aggregation/inputValidation/transcript.ts";
import { proposalHash } from "#protocols/aggregation/proposal.ts";
import { signStatement } from "#protocols/decision/index.ts";
import {
	type CohortMessage,
	type CohortSimulation,
	type MemberConfig,
	SLOT,
} from "#test/protocols/aggregation/cohortSimulation.ts";
import { isSame } from "../../harness/changes.ts";

/** Long enough for the voters to have judged a proposal. */
const VOTE_AFTER_MS = 300;

/** A changed message whose hashes and roots fit the change. The sweep signs it afterwards. */
export function withFittingHashes(changed: CohortMessage, original: CohortMessage): CohortMessage {
	if (changed.kind === "bundle" && original.kind === "bundle") {
		const { bundle, leaves, sealed } = changed;
		const fits = leaves.length === original.leaves.length && sealed.length === original.sealed.length;
		if (!fits || !isSame(bundle, original.bundle)) return changed;
		return { ...changed, bundle: { ...bundle, root: sharingTree(leaves, sealed).root } };
	}
	if (changed.kind === "shareSet" && original.kind === "shareSet") {
		const { header, cohort, root } = changed;
		if (!isSame(header, original.header)) return changed;
		return { ...changed, header: { ...header, shareSetHash: shareSetHashOf(header.sid, cohort, root) } };
	}
	if (changed.kind === "propose" && original.kind === "propose") {
		const { proposed, screening } = changed;
		if (!isSame(proposed.origin, original.proposed.origin)) return changed;
		const isOther = screening !== undefined && !isSame(screening, original.screening);
		const proposal = isOther
			? { ...proposed.proposal, screening: transcriptHash(screening) }
			: proposed.proposal;
		const origin = { ...proposed.origin, proposalHash: proposalHash(proposed.origin.sidPre, proposal) };
		return { ...changed, proposed: { proposal, origin } };
	}
	return changed;
}

/**
 * Has a cheating coordinator vote for every proposal that leaves in its name. Its own machine votes only for the one that
 * it made, so a forged one would never be decided.
 * @returns the second half, to be called once all other interceptors are in place
 */
export function voteForForgeries(cohort: CohortSimulation, cheaters: readonly number[]): () => void {
	const { simulation, peers } = cohort;
	const known = new Set<string>();
	simulation.intercept(({ message }) => {
		if (message.kind === "propose") known.add(toHex(message.proposed.origin.proposalHash));
		return undefined;
	});
	return () =>
		simulation.intercept(({ from, message }, nowMs) => {
			const index = peers.indexOf(from);
			if (message.kind !== "propose" || !cheaters.includes(index)) return undefined;
			const { iteration } = message;
			const { proposalHash } = message.proposed.origin;
			if (known.has(toHex(proposalHash))) return undefined;
			known.add(toHex(proposalHash));
			const value = {
				from: (cohort.configs[index] as MemberConfig).modelHash,
				sum: { iteration, proposalHash },
			};
			const statement = { kind: "vote", iteration, value: valueHash(value) } as const;
			const statements = [signStatement(cohort.keys[index] as SigningKey, SLOT, statement)];
			const vote = { iteration, asks: false, statements, certificates: [] };
			simulation.at(nowMs + VOTE_AFTER_MS, () => {
				for (const to of peers)
					simulation.inject({ from, to, message: { kind: "decision", message: vote, values: [value] } });
			});
			return undefined;
		});
}
