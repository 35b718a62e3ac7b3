/** The participants of a training job, by generation, and which of them this node is connected to. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { JobParticipants, TrainingJobOptions } from "./contract.ts";

/** The most participants that poll the same one at a time. */
const POLLERS = 32;

/** Generation 0 started the job. Each later generation adds the members that joined it. */
export class Membership {
	/** The job's options as each generation runs it. */
	readonly #generations: TrainingJobOptions[];
	readonly #options: TrainingJobOptions;
	readonly #connected = new Set<PeerId>();
	/** When each participant last sent a message of the job. */
	readonly #heardMs = new Map<PeerId, number>();
	#others: readonly PeerId[];
	#otherSet: ReadonlySet<PeerId>;
	/** A peer that referred to a generation unknown to this node, or that may belong to one. */
	#informed: PeerId | undefined;

	constructor(options: TrainingJobOptions) {
		const { self, later = [] } = options;
		this.#options = options;
		this.#generations = [options, ...later.map((participants) => ({ ...options, ...participants }))];
		this.#others = othersIn(this.latest);
		this.#otherSet = new Set(this.#others);
		this.#connected.add(self.peer);
	}

	/** The number of generations that this node knows. */
	get count(): number {
		return this.#generations.length;
	}

	get latest(): TrainingJobOptions {
		return this.#generations.at(-1) as TrainingJobOptions;
	}

	/** The participants of the latest generation, except this node. */
	get others(): readonly PeerId[] {
		return this.#others;
	}

	isOther(peer: PeerId): boolean {
		return this.#otherSet.has(peer);
	}

	/** Returns the participant to compare positions with in a poll. Every other participant has its turn. */
	partnerAt(poll: number): PeerId | undefined {
		const place = this.latest.electorate.members.indexOf(this.#options.self.peer);
		return this.#others[(poll + place - (place % POLLERS)) % this.#others.length];
	}

	/** A live view of the connected peers, including this node and members that may still join. */
	get connected(): ReadonlySet<PeerId> {
		return this.#connected;
	}

	/** Returns undefined for a generation that this node does not know yet. */
	of(generation: number): TrainingJobOptions | undefined {
		return this.#generations[generation];
	}

	includesSelf(generation: number): boolean {
		return this.of(generation)?.electorate.members.includes(this.#options.self.peer) === true;
	}

	admit(participants: JobParticipants): void {
		this.#generations.push({ ...this.#options, ...participants });
		this.#others = othersIn(this.latest);
		this.#otherSet = new Set(this.#others);
	}

	/** @returns whether the peer has just reconnected */
	setConnected(peer: PeerId, connected: boolean): boolean {
		const isBack = connected && !this.#connected.has(peer);
		if (connected) this.#connected.add(peer);
		else this.#connected.delete(peer);
		return isBack;
	}

	noteHeard(peer: PeerId, nowMs: number): void {
		if (this.isOther(peer)) this.#heardMs.set(peer, nowMs);
	}

	/** Returns the participants that are disconnected, or that have sent nothing since a time. */
	listAbsent(sinceMs: number): PeerId[] {
		return this.#others.filter(
			(peer) => !this.#connected.has(peer) || (this.#heardMs.get(peer) ?? -Infinity) < sinceMs,
		);
	}

	/** Notes a message from a non-participant. @returns whether the sender may have joined the job */
	noteStranger(peer: PeerId): boolean {
		const mayHaveJoined = this.#options.mayHaveJoined?.(peer) === true;
		if (mayHaveJoined) this.#informed = peer;
		return mayHaveJoined;
	}

	/** Notes that a peer referred to a generation. @returns whether this node knows that generation */
	noteGeneration(peer: PeerId, generation = 0): boolean {
		const isUnknown = generation >= this.count;
		if (isUnknown) this.#informed = peer;
		return !isUnknown;
	}

	/** Returns, once, the peer that seems to know participants that this node does not. */
	takeInformed(): PeerId | undefined {
		const informed = this.#informed;
		this.#informed = undefined;
		return informed;
	}
}

function othersIn({ electorate, self }: TrainingJobOptions): PeerId[] {
	return electorate.members.filter((peer) => peer !== self.peer);
}
