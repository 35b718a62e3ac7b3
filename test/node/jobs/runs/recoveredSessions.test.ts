/** A node stops between a computation's journal record and its session record. */
import { expect, it, onTestFinished, vi } from "vitest";
import { RecordKeeping } from "#node/jobs/state/recordKeeping.ts";
import { ComputingNodes } from "./computingNodes.ts";

const SLOW = { tags: "slow", timeout: 60_000 };
const schema = {
	name: "stays",
	key: "patient",
	label: { kind: "none" },
	features: { scale: "none", columns: { days: { kind: "number", bounds: [0, 100] } } },
};
const csv = `patient,days\n${Array.from({ length: 50 }, (_, row) => `p${row},${row}\n`).join("")}`;
const SUM = {
	technique: "secure_mpc",
	protocol: "secret_sharing",
	data: { set: "stays", description: schema },
	program: { name: "sum", column: "days", bounds: [0, 100], minimumRecords: 1 },
};
const PSI = { technique: "psi", data: { set: "stays", maximumRecords: 100 } };

async function recordsAt({ store }: ComputingNodes["nodes"][number]) {
	const sessions = await store.sessions.list();
	const participants = await store.participants.list();
	return {
		sessions: sessions.map(({ id, type, parties, resultHash }) => ({ id, type, parties, resultHash })),
		rounds: participants.map(({ participationRounds }) => participationRounds),
	};
}

it.each([
	["an MPC stage", 3, SUM],
	["a PSI of two", 2, { ...PSI, protocol: "x25519" }],
	["a PSI of three", 3, { ...PSI, protocol: "shares_of_zero" }],
])("recovers the session of %s", SLOW, async (_, count, spec) => {
	const files = new Array(count).fill({ schema, csv });
	const all = await ComputingNodes.withFiles("stays", files, { techniques: ["secure_mpc", "psi"] });
	onTestFinished(() => all.close());
	const lost: object[] = [];
	const interrupted = Promise.withResolvers<void>();
	using _record = vi.spyOn(RecordKeeping.prototype, "recordRound").mockImplementation(async (job, round) => {
		const { survivors: parties, session, stateHash } = round;
		const resultHash = Buffer.from(stateHash).toString("hex");
		lost.push({ id: `${job.jobId}/0/${round.attempt}`, type: session?.type, parties, resultHash });
		if (lost.length === count) interrupted.resolve();
		await interrupted.promise;
		throw new Error("interrupted");
	});

	const { id: job } = await all.submit(
		JSON.stringify({ name: "lost", privacy: { mechanism: "none" }, ...spec }),
	);
	await interrupted.promise;
	for (const [place, { jobs }] of all.nodes.entries()) {
		await vi.waitUntil(async () => (await jobs.show({ job })).state === "failed", 20_000);
		await all.restart(place, () => {});
	}
	for (const { jobs } of all.nodes) await jobs.resume({ job });
	await all.answersOf(job);

	const expected = { sessions: [lost[0]], rounds: new Array(count).fill(1) };
	for (const node of all.nodes) expect(await recordsAt(node)).toEqual(expected);
	expect(all.fatal).toEqual([]);
});
