/** Fast rounds with a corrupt member: what it can learn, change, or cost the others. */
import { describe, expect, test } from "vitest";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { FastContext } from "#protocols/aggregation/fast/context.ts";
import { signProposal } from "#protocols/aggregation/fast/proposal.ts";
import { rankMembers } from "#protocols/election/index.ts";
import type { TrainingJobOptions } from "#protocols/training/index.ts";
import { AttackedJob } from "./attackedJob.ts";
import { CorruptDealer } from "./corruptDealer.ts";
import { SCATTERED, VALIDATED } from "./fastOptions.ts";
import { drawnBeacon } from "./jobSimulation.ts";

const KEY = new Uint8Array(32).fill(6);

describe("a corrupt leader", () => {
	// Spec: FAST-7, FAST-8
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

	// Spec: FAST-6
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

	// Spec: RND-6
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

	// Spec: FAST-9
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

	// Spec: FAST-9, RND-6
	test("is convicted if its shares give a wrong seed", () => {
		const dealer = new CorruptDealer();
		const job = new AttackedJob({ configure: dealer.configure });
		const [corrupt] = job.followers;
		dealer.shareWrongSeed(job, corrupt);
		job.run();
		expect(job.check()[1]).toMatchObject({ outcome: "void", excluded: [job.peer(corrupt)] });
		expect(job.blamed).toEqual([corrupt]);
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

// Spec: RND-6, DUR-4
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
