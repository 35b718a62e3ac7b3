/** A job's recipient and a participant's answers to it, on the certificates of a simulated job. */
import { describe, expect, it } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { encodeMembers } from "#protocols/memberSet.ts";
import type { CertifiedResult } from "#protocols/training/certified.ts";
import type { JobEffects } from "#protocols/training/contract.ts";
import { ResultReceiver, resultHash, type TrainingMessage } from "#protocols/training/index.ts";
import { inMemory, JobSimulation } from "./jobSimulation.ts";

const RECIPIENT = "recipient";

/** Three participants and two rounds. Every other participant keeps its states in memory, the first among them. */
function simulate() {
	const configure = <Options>(options: Options) => ({ ...options, recipient: RECIPIENT });
	const job = new JobSimulation({ members: 3, corruption: 1, minimumSurvivors: 3, rounds: 2, configure });
	const announced: CertifiedResult[] = [];
	job.simulation.intercept(({ from, to, message }) => {
		if (to !== RECIPIENT) return undefined;
		if (from === job.peer(0) && message.kind === "certified") announced.push(message.result);
		return [];
	});

	const ask = (message: TrainingMessage) => job.job(0).receive(RECIPIENT, message, job.simulation.nowMs);
	const openReceiver = (writeAheads: Uint8Array[] = [], blobs = new Map<string, Uint8Array>()) => {
		const { federationId, jobId, electorate, rounds } = job.options[0]!;
		const receiver = new ResultReceiver({
			federationId,
			jobId,
			rounds,
			generations: [electorate],
			writeAheads,
			blobs,
		});
		for (const peer of job.peers) receiver.connectivity(peer, true);
		return receiver;
	};
	return { job, announced, ask, openReceiver };
}

const listFaults = ({ faults = [] }: JobEffects) => faults.map(({ code }) => code);
const listOutputs = ({ output = [] }: JobEffects) => output.map(({ kind }) => kind);

describe("delivery to a recipient", { tags: ["slow"] }, () => {
	// Spec: REC-6
	it("gives it every result, but only the last state", () => {
		const { job, announced, ask } = simulate();
		job.run(undefined, () => announced.length > 0);
		expect(job.job(0).done).toBe(false);
		const early: TrainingMessage = { kind: "state_request", hash: resultHash(announced[0]!.content) };
		expect(ask(early)).toMatchObject({ send: [], output: [] });
		expect(ask({ ...early, kind: "state_part_request", index: 0 })).toMatchObject({ send: [], output: [] });

		job.run();
		expect(announced.map(({ content }) => content.round)).toEqual([0, 1]);
		expect(ask(early).send).toEqual([]);
		const { content } = announced[1]!;
		expect(ask({ kind: "state_request", hash: resultHash(content) }).send).toEqual([
			{ to: RECIPIENT, message: { kind: "state", content }, blob: job.job(0).state },
		]);
		expect(listFaults(ask({ kind: "certified", result: announced[1]! }))).toEqual(["training.stranger"]);
	});

	// Spec: REC-7
	it("lets it believe only a quorum's result, and only the state with that result's hash", () => {
		const { job, announced, openReceiver } = simulate();
		job.run();
		const [first, last] = announced as [CertifiedResult, CertifiedResult];
		const [state, wrong] = [inMemory(job.job(0).state), Uint8Array.of(1, 2, 3)];
		const receiver = openReceiver();
		const hear = (message: TrainingMessage, blob?: Uint8Array) =>
			receiver.receive(job.peer(1), message, 0, blob);

		const altered = { ...last.content, stateHash: sha256(wrong) };
		if (!("certificate" in last.proof)) throw new Error("the proof is of format 1");
		const { certificate } = last.proof;
		// The first participant's signature alone, which is valid.
		const tooFew = {
			...certificate,
			signers: encodeMembers(job.peers, [job.peer(0)]),
			signatures: certificate.signatures.slice(0, 64),
		};
		for (const result of [
			{ ...last, content: altered },
			{ ...last, proof: first.proof },
			{ ...last, proof: { ...last.proof, certificate: tooFew } },
		])
			expect(listFaults(hear({ kind: "certified", result }))).toEqual(["training.bad_certificate"]);
		expect(listOutputs(hear({ kind: "state", content: last.content }, state))).toEqual([]);
		expect(receiver.round).toBe(0);

		expect(hear({ kind: "certified", result: last }).send).toMatchObject([
			{ message: { kind: "state_request" } },
		]);
		expect(listOutputs(hear({ kind: "state", content: altered }, wrong))).toEqual([]);
		expect(listFaults(hear({ kind: "state", content: last.content }, wrong))).toEqual([
			"training.wrong_state",
		]);
		// The next requests go to the others too, so one participant cannot withhold the result.
		const asked = job.peers.flatMap(() => receiver.expired("poll", 0).send!.map(({ to }) => to));
		expect(asked.toSorted()).toEqual(job.peers.toSorted());

		const taken = hear({ kind: "state", content: last.content }, state);
		expect(listOutputs(taken)).toEqual(["round", "done"]);

		const records = taken.persist!.map(({ record }) => record);
		expect(listOutputs(openReceiver(records, new Map([[toHex(sha256(state)), state]])).start())).toEqual([
			"done",
		]);
		// A state that the disk has lost is fetched again.
		expect(openReceiver(records).start().send).toMatchObject([{ message: { kind: "state_request" } }]);
	});

	it("assembles a state that is offered in parts", () => {
		const { job, announced, openReceiver } = simulate();
		job.run();
		const result = announced.at(-1)!;
		const { content } = result;
		const state = inMemory(job.job(0).state);
		const receiver = openReceiver();
		receiver.receive(job.peer(0), { kind: "certified", result }, 0);

		const offer: TrainingMessage = {
			kind: "state_offer",
			content,
			sizeBytes: state.length,
			parts: [sha256(state)],
		};
		receiver.receive(job.peer(0), offer, 0);
		const [request] = receiver.receive(job.peer(1), offer, 0).send!;
		expect(request?.message).toMatchObject({ kind: "state_part_request", index: 0 });

		const part: TrainingMessage = { kind: "state_part", hash: resultHash(content), index: 0 };
		expect(listOutputs(receiver.receive(request!.to, part, 0, state))).toEqual(["round", "done"]);
		expect(receiver.state).toEqual(state);
	});
});
