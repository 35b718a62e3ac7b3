/** Fast rounds with a corrupt member: what it can learn, change, or cost the others. */
import { describe, expect, test } from "vitest";
import { sha256 } from "../../../crypto/primitives/hash.ts";
import type { FastContext } from "../../../protocols/aggregation/fast/context.ts";
import { decodeFastMessage, type FastMessage } from "../../../protocols/aggregation/fast/messages.ts";
import { signProposal } from "../../../protocols/aggregation/fast/proposal.ts";
import { canonical } from "../../../protocols/aggregation/wire/statements.ts";
import { rankMembers } from "../../../protocols/election/index.ts";
import type { TrainingJobOptions, TrainingMessage } from "../../../protocols/training/index.ts";
import { owned } from "../ownedMachine.ts";
import { SCATTERED, VALIDATED } from "./fastOptions.ts";
import { drawnBeacon, JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

const DELAY_MS = 40;
const KEY = new Uint8Array(32).fill(6);
const EVERYTHING = { proposal: true, slices: [0, 1, 2, 31], seeds: [0, 1, 2, 3, 31] };

interface Sent {
	readonly from: number;
	readonly to: number;
	readonly body: FastMessage;
	readonly blob: Uint8Array | undefined;
}

/** Four members, one of which may be corrupt. Round 0 is a full one, and round 1 begins with a fast session. */
class AttackedJob extends JobSimulation {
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

describe("a corrupt leader", () => {
	test("gets no seed or share of a member that did not finalize, when another sum is decided", () => {
		const job = new AttackedJob();
		const [early] = job.followers;
		// One follower alone sees a quorum of votes, and cannot pass it on.
		job.drop(1, (kind, from) => from === early && !kind.startsWith("fast"));
		job.simulation.intercept((envelope) => {
			const { to, message } = envelope;
			if (to === job.peer(early) || message.kind !== "sum" || message.round !== 1) return undefined;
			if (message.message.kind !== "decision") return undefined;
			const decision = message.message.message;
			const statements = decision.statements.filter(
				({ statement }) => statement.kind !== "vote" || statement.iteration > 0,
			);
			const inner = { ...message.message, message: { ...decision, statements } };
			return [{ ...envelope, message: { ...message, message: inner } }];
		});
		for (const kind of ["fast seeds", "skip", "decided"])
			job.onSend(kind, () => job.askForEverything(job.leader), { round: 1 });
		job.run();
		expect(job.check()[1]!.survivors).toEqual(job.peers.filter((peer) => peer !== job.peer(early)));
		expect([...job.revealed]).toEqual([early]);
	});

	test("cannot make one member apply another sum than the decided one", () => {
		const job = new AttackedJob();
		job.onFast(({ from, to, body, blob }) => {
			if (from !== job.leader || to !== job.followers[0] || body.kind !== "propose" || !blob)
				return undefined;
			const other = blob.map((byte) => byte ^ 1);
			const signer = { sid: body.origin.sidPre, config: { self: job.keys[from] } } as FastContext;
			return { body: signProposal(signer, { ...body.proposal, sliceHashes: [sha256(other)] }), blob: other };
		});
		job.run();
		expect(job.check()[1]).toMatchObject({ outcome: "released", attempt: 0, survivors: job.peers });
		expect(job.blamed).toEqual([]);
	});

	test("gets no seed from a member that has given the sum up", () => {
		const job = new AttackedJob();
		const [victim] = job.followers;
		job.drop(1, (kind, _, to) => kind === "fast request" || (kind === "fast propose" && to === victim));
		// The void result stays uncertified, so the job keeps running.
		job.drop(2, () => true);
		job.run(15_000);
		expect(job.outputs(victim, "coordinator").at(-1)).toMatchObject({ round: 2 });
		expect(job.revealed).not.toContain(victim);
		job.send({ from: job.leader, to: victim, ...job.proposal });
		job.askForEverything(job.leader);
		job.run(16_000);
		expect(job.revealed).not.toContain(victim);
	});
});

describe("a corrupt follower", () => {
	test.each([{}, SCATTERED])("changes nothing by repeating all messages as its own", (options) => {
		const job = new AttackedJob({}, options);
		const [corrupt] = job.followers;
		job.onFast(({ from, to, body, blob }) => {
			if (from === corrupt || to === corrupt || body.kind === "input") return undefined;
			job.simulation.at(job.simulation.nowMs + 1, () => {
				for (const payload of [blob, undefined, blob?.subarray(1), blob?.map((byte) => byte ^ 1)])
					job.send({ from: corrupt, to, body, blob: payload });
				if (body.kind === "seeds") job.askForEverything(corrupt);
			});
			return undefined;
		});
		job.run();
		expect(job.check()[1]).toMatchObject({ outcome: "released", survivors: job.peers });
		expect(job.blamed.filter((index) => index !== corrupt)).toEqual([]);
	});

	test("cannot spoil a sum or get another member blamed with false seeds and shares", () => {
		const job = new AttackedJob();
		const [corrupt] = job.followers;
		job.rewriteFast(corrupt, "seeds", ({ shares }) => ({
			kind: "seeds",
			seeds: shares.length > 0 ? [] : job.peers.map((_, dealer) => ({ dealer, seed: new Uint8Array(32) })),
			shares: shares.map((share) => ({ ...share, value: new Uint8Array(32) })),
		}));
		job.run();
		expect(job.check()[1]).toMatchObject({ outcome: "released", attempt: 0, survivors: job.peers });
		expect(job.blamed.filter((index) => index !== corrupt)).toEqual([]);
	});

	test("cannot get the leader of a validated round replaced by dropping its links", { tags: "slow" }, () => {
		const job = new AttackedJob(
			{ taskMs: (_, task) => (task.kind === "aggregate" && task.task.kind === "verifyNorms" ? 200 : 1) },
			VALIDATED,
		);
		const [corrupt, ...honest] = job.followers;
		const flap = () => {
			for (const index of honest) for (const isUp of [false, true]) job.setLink(index, corrupt, isUp);
		};
		job.onSend("fast propose", flap, { round: 1 });
		job.run();
		expect(job.check()[1]).toMatchObject({ attempt: 0, coordinator: job.peer(job.leader) });
	});

	test("cannot have the order of leaders redrawn until it is next, and then take over", () => {
		const job = new AttackedJob({ rounds: 9 }, { ...SCATTERED, beaconKey: () => KEY });
		const [{ federationId, jobId, charterHash }] = job.options as [TrainingJobOptions];
		const successorIn = (round: number) => {
			const election = { federationId, jobId, charterHash, seed: drawnBeacon(KEY, round - 1), epoch: 0 };
			const ranked = rankMembers(election, job.peers, job.peers);
			return job.peers.indexOf(ranked.find((peer) => peer !== job.peer(job.leader))!);
		};
		// It owns one of the three slices, and is not next after the epoch's first beacon.
		const owners = [0, 1, 2].filter((index) => index !== successorIn(1));
		const round = [2, 3, 4, 5, 6, 7, 8].find((one) => owners.includes(successorIn(one)))!;
		const corrupt = successorIn(round);
		// A link that is down while a round begins makes it a full one, which draws a beacon.
		job.simulation.onOutput((peer, output) => {
			const index = job.peers.indexOf(peer);
			const isDown = output.kind === "stage" && output.stage === "release" && output.round + 1 < round;
			if (!isDown && output.kind !== "coordinator") return;
			const others = index === corrupt ? [...job.peers.keys()].filter((one) => one !== index) : [corrupt];
			job.simulation.at(job.simulation.nowMs, () => {
				for (const other of others) job.setLink(index, other, !isDown);
			});
		});
		job.rewriteFast(corrupt, "summed", (summed, to) => (to === job.leader ? summed : null));
		job.run(300_000, () => job.outputs(job.leader, "round").length > round);
		expect(job.results().map(({ coordinator }) => coordinator)).not.toContain(job.peer(corrupt));
	});
});

test("a member that has given a full sum up reveals nothing after a restart", () => {
	const job = new AttackedJob({ fast: false });
	const [victim] = job.followers;
	job.drop(1, (kind) => ["reveal", "shareReply", "opening"].includes(kind));
	job.drop(2, () => true);
	job.run(15_000);
	expect(job.outputs(victim, "coordinator").at(-1)).toMatchObject({ round: 2 });
	const before = job.sent.get(`${victim}/reveal`);
	job.crash(victim);
	job.restart(victim);
	job.run(16_000);
	expect(job.sent.get(`${victim}/reveal`)).toBe(before);
});
