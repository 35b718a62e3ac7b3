/**
 * Members cosign checkpoints of one another's audit logs, by the rules of c2sp.org/tlog-witness, and compare what they
 * were shown. ../README.md has the threat model. A node without a federation runs it with no witnesses.
 */
import type { TreeHead } from "#src/audit/tree/frontier.ts";
import type { Effects, Machine, PeerId } from "../../contract.ts";
import type { Electorate } from "../../decision/index.ts";
import { EffectCollector } from "../../effects.ts";
import { type ConsistencyProof, MAX_HEADS, type WitnessMessage } from "./messages.ts";
import {
	type ProofTask,
	type Step,
	type WitnessingOptions,
	WitnessingState,
	type WitnessOutput,
} from "./state.ts";
import { Submitter } from "./submitter.ts";
import { Witness } from "./witness.ts";

/** Each round asks again for missing cosignatures, and relays to one other witness, in turn. */
const ROUND = { id: "round", afterMs: 10_000 };

type WitnessEffects = Effects<WitnessMessage, ProofTask, WitnessOutput>;

/**
 * Returns how many of the other n - 1 members must cosign. A log that forks counts as one of the f corrupt
 * members, whatever the charter assumes. Any two sets of floor((n + f) / 2) witnesses share more than the
 * remaining f - 1.
 */
export function requiredCosignatures({ members, corruption }: Electorate): number {
	return Math.min(members.length - 1, Math.floor((members.length + Math.max(1, corruption)) / 2));
}

export class Witnessing
	implements Machine<WitnessMessage, ProofTask, readonly ConsistencyProof[], WitnessOutput>
{
	readonly state: WitnessingState;
	readonly #submitter: Submitter;
	readonly #witness: Witness;
	readonly #linked = new Set<PeerId>();
	#others: ReadonlySet<PeerId> = new Set();
	#rounds = 0;

	constructor(options: WitnessingOptions) {
		this.state = new WitnessingState(options);
		this.#submitter = new Submitter(this.state);
		this.#witness = new Witness(this.state);
	}

	/** The other members that are connected. */
	get reachable(): PeerId[] {
		return [...this.#others].filter((member) => this.#linked.has(member));
	}

	start(): WitnessEffects {
		return { setTimer: [ROUND] };
	}

	/** @param head a tree head that covers only durable entries */
	checkpoint(head: TreeHead): WitnessEffects {
		return stepped((step) => {
			this.#submitter.sign(step, head);
			this.#submitTo(step, this.reachable);
		});
	}

	/** @param electorate must include this node */
	membersChanged(electorate: Electorate): WitnessEffects {
		this.#others = new Set(electorate.members.filter((member) => member !== this.state.self));
		this.#submitter.witnessesChanged(this.#others, requiredCosignatures(electorate));
		return stepped((step) => this.#submitTo(step, this.reachable));
	}

	linked(peer: PeerId, isConnected: boolean): WitnessEffects {
		if (isConnected) this.#linked.add(peer);
		else this.#linked.delete(peer);
		return isConnected && this.#others.has(peer) ? stepped((step) => this.#submitTo(step, [peer])) : {};
	}

	receive(from: PeerId, message: WitnessMessage, nowMs: number): WitnessEffects {
		if (!this.#others.has(from)) return {};
		return stepped((step) => {
			if (message.kind === "submit") this.#witness.submitted(step, from, message.head, message.proofs, nowMs);
			else if (message.kind === "challenge") this.#submitter.challenged(step, from, message.heads);
			else if (message.kind === "cosign")
				this.#submitter.cosigned(step, from, message.size, message.cosignature);
			else
				for (const head of message.heads)
					if (this.#others.has(head.keys.member)) this.#witness.relayed(step, from, head);
		});
	}

	expired(): WitnessEffects {
		return stepped((step) => {
			const { reachable } = this;
			this.#submitTo(step, reachable);
			// Each member starts with its successor, so that they do not all relay to the same one.
			const before = reachable.filter((member) => member < this.state.self).length;
			const next = reachable[(before + this.#rounds++) % reachable.length];
			if (next !== undefined) this.#relayTo(step, next);
			step.timer(ROUND.id, ROUND.afterMs);
		});
	}

	completed(witness: PeerId, result: readonly ConsistencyProof[] | Error): WitnessEffects {
		return stepped((step) => this.#submitter.proven(step, witness, result));
	}

	#submitTo(step: Step, witnesses: readonly PeerId[]): void {
		for (const witness of witnesses)
			if (!this.#submitter.hasCosigned(witness)) this.#submitter.submit(step, witness);
	}

	#relayTo(step: Step, witness: PeerId): void {
		const heads = [...this.#others].flatMap((log) => (log === witness ? [] : this.#witness.seen(log)));
		for (let from = 0; from < heads.length; from += MAX_HEADS)
			step.send(witness, { kind: "relay", heads: heads.slice(from, from + MAX_HEADS) });
	}
}

function stepped(act: (step: Step) => void): WitnessEffects {
	const step: Step = new EffectCollector();
	act(step);
	return step.effects();
}
