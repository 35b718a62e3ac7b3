/** A member that deals its self seed dishonestly in fast sessions, in ways that pass the leader's checks. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { dealShares, SEALED_SHARE_BYTES } from "#crypto/sharing/verifiableSharing.ts";
import type { Dealing } from "#protocols/aggregation/fast/messages.ts";
import { seedCommitment, sharingContext } from "#protocols/aggregation/wire/sessionId.ts";
import type { TrainingJobOptions } from "#protocols/training/index.ts";
import { resign } from "../aggregation/corruption.ts";
import type { JobSimulation } from "./jobSimulation.ts";

/** It assumes that all members of the job are in U. */
export class CorruptDealer {
	/** The members' random draws, from which a sharing can be made again. */
	readonly #draws: Uint8Array[] = [];

	/** Pass this as the simulation's `configure`. */
	readonly configure = (options: TrainingJobOptions): TrainingJobOptions => ({
		...options,
		random: (length) => {
			const drawn = options.random(length);
			this.#draws.push(drawn.slice());
			return drawn;
		},
	});

	/** @param victimsOf returns the members whose shares do not decrypt, given the leader */
	spoilShares(job: JobSimulation, dealer: number, victimsOf: (leader: number) => readonly number[]): void {
		job.rewriteFast(dealer, "input", (input, leader) => {
			const sealed = input.dealing.sealed.slice();
			for (const victim of victimsOf(leader))
				sealed.fill(0, victim * SEALED_SHARE_BYTES, (victim + 1) * SEALED_SHARE_BYTES);
			return { ...input, dealing: this.#dealAgain(job, dealer, input.dealing, { sealed }) };
		});
	}

	/** Every share verifies, but together they give another seed than the one committed to. */
	shareWrongSeed(job: JobSimulation, dealer: number): void {
		job.rewriteFast(dealer, "input", (input) => {
			const { sid, author } = input.dealing.bundle;
			const commitment = seedCommitment(sid, author, new Uint8Array(32));
			return { ...input, dealing: this.#dealAgain(job, dealer, input.dealing, { commitment }) };
		});
	}

	/** The shares stay the same, so their encryptions stay valid, and the response fits the changed parts. */
	#dealAgain(
		job: JobSimulation,
		dealer: number,
		{ bundle, sealed: original }: Dealing,
		{ sealed = original, commitment = bundle.seedCommitment },
	): Dealing {
		const { sid, author } = bundle;
		let next = this.#draws.findLastIndex((drawn) =>
			equalBytes(seedCommitment(sid, author, drawn), bundle.seedCommitment),
		);
		const secret = new Uint8Array(64);
		secret.set(this.#draws[next]!);
		const { root, response, leaves } = dealShares({
			secret,
			holders: job.peers.length,
			threshold: bundle.response.length / 16,
			context: sharingContext(sid, author),
			seedCommitment: commitment,
			random: () => this.#draws[++next]!,
			seal: () => sealed,
		});
		const changed = { ...bundle, root, response, seedCommitment: commitment };
		return { bundle: resign(job.keys[dealer]!, changed), leaves, sealed };
	}
}
