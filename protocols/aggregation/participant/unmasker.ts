/** A participant's last phase: verifies the revealed secrets and removes the masks from the decided sum. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "../../contract.ts";
import type { AggregationOutput } from "../configuration/configuration.ts";
import { accusation, type Offender } from "../configuration/validationRules.ts";
import type { InputValidator } from "../inputValidation/index.ts";
import { transcriptHash } from "../inputValidation/index.ts";
import { survivorsOf } from "../proposal.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import { claimsOf } from "../runtime/publicParts.ts";
import type { AggregationTaskResult, MaskRemoval } from "../tasks/tasks.ts";
import { convicts } from "../unmasking/conviction.ts";
import { decodeSecrets, masksIn } from "../unmasking/secrets.ts";
import type { MessageOf, Proposal } from "../wire/messages.ts";
import { beaconOf, sessionId } from "../wire/sessionId.ts";
import { canonical } from "../wire/statements.ts";
import { RelayedPayload } from "./relayedPayload.ts";
import type { Voter } from "./voter.ts";

export const UNMASK_WORK = "unmask";
export const OUTCOME_WORK = "outcome";

type Released = Extract<AggregationOutput, { kind: "released" }>;

/** An `opening` message whose processing is pending. */
interface Received {
	readonly message: MessageOf<"opening">;
	readonly from: PeerId;
	readonly encoded: Uint8Array;
}

export class Unmasker {
	readonly #context: Context;
	readonly #validator: InputValidator;
	readonly #voter: Voter;
	readonly #relayed: RelayedPayload;
	#decided: Uint8Array | undefined;
	/** The leader of the decision. */
	#collector: PeerId | undefined;
	/** Waits for the masked sum, or for the proofs to be checked. */
	#waiting: Received | undefined;
	/** The masks of the opening being processed, and the sum once it is unmasked. */
	#working:
		| { readonly encoded: Uint8Array; readonly masks: MaskRemoval; readonly sum?: Uint32Array }
		| undefined;
	/** The verified secrets, served to members that lack them. */
	#opening: Uint8Array | undefined;
	#conviction: MessageOf<"conviction"> | undefined;
	/** The members that sent the secrets and await an acknowledgment. */
	readonly #shownBy = new Set<PeerId>();
	/** The output that waits for the remaining public parts. */
	#release: Released | undefined;

	constructor(context: Context, validator: InputValidator, voter: Voter) {
		this.#context = context;
		this.#validator = validator;
		this.#voter = voter;
		this.#relayed = new RelayedPayload(context, "opening");
	}

	decide(hash: Uint8Array, collector: PeerId): void {
		this.#decided = hash;
		this.#collector = collector;
	}

	expired(timerId: string, out: Outbox): void {
		this.#relayed.expired(timerId, out);
	}

	connectionLost(peer: PeerId, out: Outbox): void {
		this.#relayed.connectionLost(peer, out);
	}

	/** Answers a request for the outcome. A relay sends the secrets as soon as it has verified them. */
	serve({ proposalHash }: MessageOf<"outcomeRequest">, to: PeerId, out: Outbox): void {
		if (this.#decided === undefined || !equalBytes(this.#decided, proposalHash) || this.show(to, out)) return;
		if (this.#working === undefined) this.#relayed.defer(to);
		else if (this.#context.isSparse) out.send(to, { kind: "opening", proposalHash }, this.#working.encoded);
	}

	/** Whether this node knows the outcome of the decided sum. */
	get ended(): boolean {
		return this.#conviction !== undefined || (this.#opening !== undefined && this.#release === undefined);
	}

	/**
	 * Sends the outcome to a participant that is still collecting.
	 * @returns false if there is no outcome yet
	 */
	show(to: PeerId, out: Outbox): boolean {
		const proposed = this.#decided && this.#voter.proposalOf(this.#decided);
		if (this.#opening !== undefined && this.#decided !== undefined && proposed !== undefined) {
			const screening = this.#validator.transcriptOf(proposed.proposal);
			out.send(to, { kind: "opening", proposalHash: this.#decided, screening }, this.#opening);
		} else if (this.#conviction !== undefined) out.send(to, this.#conviction);
		else return false;
		return true;
	}

	#proposalOf(hash: Uint8Array): Proposal | undefined {
		if (this.#decided === undefined || !equalBytes(this.#decided, hash)) return undefined;
		return this.#voter.proposalOf(hash)?.proposal;
	}

	/**
	 * Handles a proof that a dealer's shares cannot unmask the sum. The dealer itself still can, and could show
	 * the secrets to some members and the proof to others, leaving neither group a quorum. So the secrets take
	 * precedence: the proof is broadcast, and members that have the secrets reply with them.
	 */
	convict(message: MessageOf<"conviction">, from: PeerId, out: Outbox): void {
		const proposal = this.#proposalOf(message.proposalHash);
		if (proposal === undefined) return;
		const done = { kind: "done", proposalHash: message.proposalHash } as const;
		if (this.#opening !== undefined) this.show(from, out);
		else if (this.#conviction !== undefined) out.send(from, done);
		if (this.#opening !== undefined || this.#conviction !== undefined) return;
		const { graph, sidPre } = this.#context;
		if (!convicts(graph, sidPre, proposal, message)) {
			out.fault(from, "bad_opening", `${from} accused ${message.bundle.author} without proof.`);
			return;
		}
		this.#conviction = message;
		const { bundle, parts, listed } = message;
		const offender = bundle.author;
		const evidence = [bundle, ...parts, ...(listed === undefined ? [] : [listed])];
		out.fault(
			offender,
			"wrong_secret",
			`${offender} shared a secret that does not match its commitment.`,
			evidence.map(canonical),
		);
		out.output({ kind: "spoiled", offender });
		out.send(from, done);
		this.#showToAll(out);
	}

	#showToAll(out: Outbox): void {
		const { members, self } = this.#context;
		for (const member of members) if (member !== self) this.show(member, out);
	}

	/** Verifies the secrets and starts unmasking. Requests the masked sum if it is missing. */
	unmask(message: MessageOf<"opening">, from: PeerId, encoded: Uint8Array | undefined, out: Outbox): void {
		const { proposalHash, screening, relay } = message;
		const proposal = this.#proposalOf(proposalHash);
		if (proposal === undefined) return;
		if (this.#opening !== undefined) {
			this.partArrived(out);
			if (this.ended) out.send(from, { kind: "done", proposalHash });
			return;
		}
		this.#shownBy.add(from);
		if (this.#working !== undefined) return;
		if (encoded === undefined) {
			if (relay !== undefined && from === this.#collector && this.#context.isSparse)
				this.#relayed.fetch({ kind: "outcomeRequest", proposalHash }, relay, from, out);
			return;
		}
		// Any member can send this message, and other transcripts would crowd out the decided one.
		if (screening && proposal.screening && equalBytes(transcriptHash(screening), proposal.screening))
			this.#validator.learn(screening);
		this.#waiting = undefined;
		const packed = this.#voter.sum(proposal.sumHash);
		if (!this.#validator.complete(proposal, out) || packed === undefined) {
			this.#waiting = { message, from, encoded };
			if (packed === undefined) out.send(from, { kind: "sumRequest", sumHash: proposal.sumHash });
			return;
		}
		// The secrets will be sent again with the proposal's transcript.
		if (this.#context.config.screening !== undefined && !this.#validator.hasEvaluated(proposal)) return;
		const masks = this.#masksIn(proposal, encoded);
		if (typeof masks === "string") {
			out.fault(from, "bad_opening", `${from} sent invalid unmasking secrets: ${masks}.`);
			return;
		}
		this.#working = { encoded, masks };
		for (const asker of this.#relayed.settle(out))
			out.send(asker, { kind: "opening", proposalHash }, encoded);
		out.output({ kind: "phase", phase: "release" });
		const { length, modulusBits } = this.#context.config;
		out.work(UNMASK_WORK, { kind: "unmask", packed, masks, length, modulusBits });
	}

	#masksIn(proposal: Proposal, encoded: Uint8Array): MaskRemoval | string {
		const { graph, sidPre, computations } = this.#context;
		return computations.once(
			"opening",
			() => [sidPre, this.#decided as Uint8Array, encoded],
			() => {
				try {
					return masksIn(graph, sidPre, proposal, decodeSecrets(graph, encoded));
				} catch (error) {
					if (error instanceof AlthingError) return error.message;
					throw error;
				}
			},
		);
	}

	/** Retries a pending `opening` after missing data has arrived. */
	arrived(out: Outbox): void {
		const waiting = this.#waiting;
		if (waiting !== undefined) this.unmask(waiting.message, waiting.from, waiting.encoded, out);
	}

	completed(result: AggregationTaskResult, out: Outbox): void {
		const working = this.#working;
		const hash = this.#decided;
		const proposal = hash && this.#proposalOf(hash);
		if (working === undefined || proposal === undefined) return;
		const { config, graph, sidPre } = this.#context;
		const { masks } = working;
		if (result.kind === "unmask" && config.screening !== undefined) {
			this.#working = { ...working, sum: result.sum };
			const masked = this.#voter.sum(proposal.sumHash) as Uint8Array;
			const task = this.#validator.openedTask(proposal, masks, masked);
			if (task !== undefined) out.work(OUTCOME_WORK, task);
			return;
		}
		const sum = result.kind === "unmask" ? result.sum : working.sum;
		if (sum === undefined) return;
		const screening = this.#validator.outcome(proposal, masks, result, sum);
		if (config.screening !== undefined && screening === undefined) return;
		for (const offender of screening?.offenders ?? []) this.#accuse(offender, proposal, out);
		this.#working = undefined;
		this.#opening = working.encoded;
		if (this.#conviction !== undefined) this.#showToAll(out);
		const survivors = survivorsOf(graph, proposal);
		const sid = sessionId(sidPre, proposal.rosterRoot);
		this.#release = {
			kind: "released",
			sum,
			survivors,
			beacon: beaconOf(sid, masks.selfSeeds),
			proposer: proposal.proposer,
			...(screening === undefined ? {} : { screening }),
		};
		this.partArrived(out);
	}

	/** Outputs the sum once all public parts of the survivors have arrived. */
	partArrived(out: Outbox): void {
		this.arrived(out);
		const release = this.#release;
		const hash = this.#decided;
		if (release === undefined || hash === undefined) return;
		const { parts, config } = this.#context;
		const metas = (this.#voter.evidenceFor(hash)?.metas ?? []).toSorted((a, b) =>
			a.author < b.author ? -1 : 1,
		);
		const claims = claimsOf(metas);
		if (!parts.complete(claims, out)) return;
		const publicParts = config.publicBytes === undefined ? undefined : parts.partsOf(claims);
		this.#release = undefined;
		for (const peer of this.#shownBy) out.send(peer, { kind: "done", proposalHash: hash });
		out.output({ ...release, ...(publicParts === undefined ? {} : { publicParts }) });
	}

	/** Reports an offender, with its signed statement or proposal as evidence. */
	#accuse(offender: Offender, proposal: Proposal, out: Outbox): void {
		const statements = this.#validator.transcriptOf(proposal)?.statements ?? [];
		const statement = statements.find(({ author }) => author === offender.peer);
		const origin = this.#voter.proposalOf(this.#decided as Uint8Array)?.origin;
		const evidence = offender.offence === "wrong_input" ? origin : statement;
		out.fault(
			offender.peer,
			offender.offence,
			accusation(offender),
			evidence === undefined ? undefined : [canonical(evidence)],
		);
	}
}
