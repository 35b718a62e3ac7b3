/**
 * Validity rules for a job's start. A start carries its own proof, so validity does not depend on the
 * proposer.
 */

import { encodeCanonical, equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { WaitFor } from "../../src/jobs/specification.ts";
import { type Electorate, isCertified, quorum, quorumOfAll, type Slot } from "../decision/index.ts";
import { pickFacts } from "./acceptanceFacts.ts";
import {
	type CertifiedStart,
	commitmentTo,
	type JobProposal,
	type JobResponse,
	type JobStart,
	jobIdOf,
	type NonceReveal,
	startHash,
	verifyResponse,
	verifyReveal,
} from "./messages.ts";

export interface StartRules {
	readonly proposal: JobProposal;
	/** The members under the charter that the proposal names. */
	readonly electorate: Electorate;
	/** The minimum number of participants that the charter requires to start a job. */
	readonly minimumCohort: number;
	/**
	 * Whom the first start waits for, as the signed job states it. `connected` stands for a job that states nothing,
	 * and does not bind voters, whose connections differ. Defaults to `quorum`.
	 */
	readonly waitFor?: WaitFor | "connected" | undefined;
}

/** Returns the members without which the job cannot start. */
export function namedMembers({ waitFor }: StartRules): readonly PeerId[] {
	return Array.isArray(waitFor) ? waitFor : [];
}

/** Returns the number of acceptances that a start requires. */
export function acceptancesNeeded({ electorate, minimumCohort }: Omit<StartRules, "proposal">): number {
	return Math.max(quorum(electorate), minimumCohort);
}

/** Whether a response is signed by its author, and states facts only if it accepts. */
export function isValidResponse({ proposal }: StartRules, response: JobResponse): boolean {
	const statesFacts = Object.keys(pickFacts(response)).length > 0;
	if (statesFacts && !response.accept) return false;
	return verifyResponse(proposal, response);
}

/** True when the nonce is the one that the response committed to, revealed by its own author. */
export function opensCommitment(proposal: JobProposal, response: JobResponse, reveal: NonceReveal): boolean {
	const { jobId, peer, nonce } = reveal;
	return (
		peer === response.peer &&
		jobId === response.jobId &&
		equalBytes(commitmentTo(jobId, peer, nonce), response.commitment) &&
		verifyReveal(proposal, reveal)
	);
}

type Participant = JobStart["participants"][number];

const isSame = (a: Participant, b: Participant) =>
	equalBytes(encodeCanonical(a as never), encodeCanonical(b as never));

/**
 * Whether enough distinct members, including all named ones, accepted this proposal and opened their commitments. A
 * later generation must also keep all earlier participants unchanged and add at least one.
 * @param before the previous generation's start; undefined for the first
 */
export function isValidStart(
	rules: StartRules,
	start: JobStart,
	generation: number,
	before: JobStart | undefined,
): boolean {
	const { proposal, electorate } = rules;
	const jobId = jobIdOf(proposal);
	const peers = start.participants.map(({ response }) => response.peer);
	const members = new Set(electorate.members);
	const earlier = new Map(before?.participants.map((one) => [one.response.peer, one]));
	const present = new Set(peers);
	return (
		start.jobId === jobId &&
		equalBytes(start.charterHash, proposal.charterHash) &&
		peers.length >= acceptancesNeeded(rules) &&
		peers.length > earlier.size &&
		[...earlier.keys(), ...namedMembers(rules)].every((peer) => present.has(peer)) &&
		peers.every((peer, index) => members.has(peer) && (index === 0 || (peers[index - 1] as PeerId) < peer)) &&
		start.participants.every((one) => {
			const { response, reveal } = one;
			const known = earlier.get(response.peer);
			if (known !== undefined) return isSame(known, one);
			return (
				response.accept &&
				response.jobId === jobId &&
				(reveal.generation ?? 0) === generation &&
				isValidResponse(rules, response) &&
				opensCommitment(proposal, response, reveal)
			);
		})
	);
}

/** The slot in which the start of a generation is decided. */
export function startSlot(proposal: JobProposal, generation: number): Slot {
	const jobId = jobIdOf(proposal);
	const instance = generation === 0 ? jobId : `${jobId}/${generation}`;
	return { scope: proposal.federationId, subject: "start", instance };
}

/** Whether a quorum decided on this start. Only a stored job can have a certificate of format 1. */
export function isCertifiedStart(
	{ proposal, electorate }: StartRules,
	{ generation, start, certificate }: CertifiedStart,
): boolean {
	if ("votes" in certificate) return false;
	const { statement } = certificate;
	const slot = startSlot(proposal, generation);
	return (
		statement.kind === "final" &&
		equalBytes(statement.value, startHash(start)) &&
		isCertified(electorate.members, quorumOfAll(electorate), slot, certificate)
	);
}

/**
 * Returns the leader order for a start. It needs no beacon, because it only determines who proposes first.
 */
export function leadersOf(proposal: JobProposal, members: readonly PeerId[]): readonly PeerId[] {
	const jobId = jobIdOf(proposal);
	const rank = (peer: PeerId) => toHex(hashFields("althing/job-leader/1", proposal.charterHash, jobId, peer));
	const ranks = new Map(members.map((peer) => [peer, rank(peer)]));
	return [...members].sort((a, b) => ((ranks.get(a) as string) < (ranks.get(b) as string) ? -1 : 1));
}
