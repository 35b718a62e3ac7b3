/** A simulated job in which a test can watch, change and forge the messages of one fast round. */
import { decodeFastMessage, type FastMessage } from "#protocols/aggregation/fast/messages.ts";
import { canonical } from "#protocols/aggregation/wire/statements.ts";
import type { TrainingJobOptions, TrainingMessage } from "#protocols/training/index.ts";
import { owned } from "../ownedMachine.ts";
import { JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

const DELAY_MS = 40;
const EVERYTHING = { proposal: true, slices: [0, 1, 2, 31], seeds: [0, 1, 2, 3, 31] };

interface Sent {
	readonly from: number;
	readonly to: number;
	readonly body: FastMessage;
	readonly blob: Uint8Array | undefined;
}

/** Four members, one of which may be corrupt. Round 0 is a full one, and round 1 begins with a fast session. */
export class AttackedJob extends JobSimulation {
	/** The fast messages of round 1, before any is dropped or changed. */
	readonly seen: Sent[] = [];
	readonly leader = this.coordinator;
	readonly followers = [...this.peers.keys()].filter((index) => index !== this.leader) as [
		number,
		number,
		number,
	];

	constructor(settings: JobSimulationOptions = {}, options: Partial<TrainingJobOptions> = {}) {
		super({
			fast: true,
			members: 4,
			corruption: 1,
			rounds: 2,
			latencyMs: [DELAY_MS, DELAY_MS],
			configure: (plain) => ({ ...plain, ...options }),
			...settings,
		});
		this.onFast((sent) => void this.seen.push(sent));
	}

	/** Calls `action` for each fast message of round 1. It may return a replacement, or null to drop the message. */
	onFast(action: (sent: Sent) => Pick<Sent, "body" | "blob"> | null | undefined): void {
		this.simulation.intercept((envelope) => {
			const { message, blob } = envelope;
			if (message.kind !== "sum" || message.round !== 1 || message.message.kind !== "fast") return undefined;
			const [from, to] = [this.peers.indexOf(envelope.from), this.peers.indexOf(envelope.to)];
			const changed = action({ from, to, body: decodeFastMessage(message.message.body), blob });
			if (!changed) return changed === null ? [] : undefined;
			const inner = { ...message.message, body: canonical(changed.body) };
			return [{ ...envelope, message: { ...message, message: inner }, blob: changed.blob }];
		});
	}

	/** Drops the messages of a round for which `isDropped` holds. */
	drop(round: number, isDropped: (kind: string, from: number, to: number) => boolean): void {
		this.simulation.intercept(({ from, to, message }) => {
			if (message.kind !== "sum" || message.round !== round) return undefined;
			return isDropped(this.kind(message), this.peers.indexOf(from), this.peers.indexOf(to)) ? [] : undefined;
		});
	}

	send({ from, to, body, blob }: Sent): void {
		const message: TrainingMessage = {
			kind: "sum",
			round: 1,
			message: { kind: "fast", body: canonical(body) },
		};
		this.simulation.inject({ from: this.peer(from), to: this.peer(to), message, blob });
	}

	/** Reports to one member that its link to another is up or down. */
	setLink(index: number, other: number, isUp: boolean): void {
		const effects = this.job(index).connectivity(this.peer(other), isUp, this.simulation.nowMs);
		const disk = this.blobs(index) as Map<string, Uint8Array>;
		this.simulation.perform(this.peer(index), owned(this.peer(index), disk, effects));
	}

	get proposal() {
		return this.seen.flatMap(({ body, blob }) => (body.kind === "propose" ? [{ body, blob }] : []))[0]!;
	}

	/** The positions of the members whose seed, or a share of it, was sent in round 1. */
	get revealed(): Set<number> {
		const messages = this.seen.flatMap(({ body }) => (body.kind === "seeds" ? [body] : []));
		return new Set(
			messages.flatMap(({ seeds, shares }) => [
				...seeds.map(({ dealer }) => dealer),
				...shares.map(({ target }) => this.peers.indexOf(target)),
			]),
		);
	}

	/** The members that any member has blamed. */
	get blamed(): number[] {
		const faults = this.peers.flatMap((peer) => this.simulation.faults(peer));
		return [...new Set(faults.map(({ peer }) => this.peers.indexOf(peer)))];
	}

	askForEverything(from: number): void {
		const { proposalHash } = this.proposal.body.origin;
		for (const to of this.peers.keys())
			if (to !== from)
				this.send({ from, to, body: { kind: "request", proposalHash, ...EVERYTHING }, blob: undefined });
	}
}
