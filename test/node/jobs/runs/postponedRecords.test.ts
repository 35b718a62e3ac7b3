/** What interrupts a job between a round's certificate and its records, which wait for the next input. */
import { afterEach, expect, it, vi } from "vitest";
import { RecordKeeping } from "#node/jobs/state/recordKeeping.ts";
import { datasets, type Member, startMembers } from "../containment/member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => {
	const { tally } = await import("../kernel/faultyTechnique.ts");
	const rounds = 4;
	const repeated: typeof tally = {
		...tally,
		traits: (spec) => {
			const traits = tally.traits(spec);
			// The kernel keeps all rounds together within the stated epsilon.
			return { ...traits, rounds, promise: { ...traits.promise!, epsilon: 2 } };
		},
		jobPlan: (...given) => ({ ...tally.jobPlan(...given), rounds }),
	};
	return { ...(await original<object>()), tally: repeated };
});
afterEach(() => void vi.restoreAllMocks());

const table = { rows: 100, columns: ["x"], features: new Float32Array(100), labels: new Float32Array(100) };

/** Starts three members that can pay for all rounds. `models` has the epsilon of each one's models, by round. */
async function startSites() {
	const members = await startMembers(3, { epsilon: 10, delta: 1e-4 });
	const models = new Map(members.map(({ peer }) => [peer, new Map<number, number>()]));
	for (const member of members)
		await member.start({
			datasets: { ...datasets, records: async () => table } as never,
			onRound: async ({ self }, { round }, epsilon) => void models.get(self)!.set(round, epsilon),
		});
	return { members, models };
}

it("logs a round's release before the abort that follows it", async () => {
	const [site] = (await startSites()).members;
	const aborted = Promise.withResolvers<unknown>();
	const { spendingOf } = RecordKeeping.prototype;
	// The abort reads the spending too, for the model that it keeps.
	let isAborting = false;
	vi.spyOn(RecordKeeping.prototype, "spendingOf").mockImplementation(async function (
		this: RecordKeeping,
		...given
	) {
		const spending = await spendingOf.apply(this, given);
		if (given[0].self !== site.peer || isAborting) return spending;
		isAborting = true;
		setImmediate(() => aborted.resolve(site.jobs.abort({ job })));
		return spending;
	});
	const job = await site.submit();
	await aborted.promise;

	const entries = await site.options.store.audit.latest(9, { job, types: ["release.made", "job.ended"] });
	expect(entries.map(({ type }) => type)).toEqual(["release.made", "job.ended"]);
});

it("recovers a round's records, without the charge that overtook them", async () => {
	const { members, models } = await startSites();
	const [other, site] = members;
	const { ledger } = site.options.budgets;
	const { recordRound } = RecordKeeping.prototype;
	vi.spyOn(RecordKeeping.prototype, "recordRound").mockImplementation(async function (
		this: RecordKeeping,
		...given
	) {
		const [{ self, jobId }, { round }] = given;
		if (self !== site.peer || round > 0) return recordRound.apply(this, given);
		await vi.waitUntil(() => ledger.chargesOf(jobId, 2).length > 0, 20_000);
		throw new Error("interrupted");
	});
	const job = await other.submit();
	await site.until(job, "failed");
	await site.jobs.resume({ job });
	await other.until(job, "completed");

	const executed = async ({ options }: Member) =>
		(await Array.fromAsync(options.store.mechanismExecutions.entries(`${job}/0/`))).map(
			([, { epsilonConsumed }]) => epsilonConsumed,
		);
	expect(await executed(other)).toHaveLength(2);
	expect.soft(await executed(site)).toEqual(await executed(other));
	expect(models.get(site.peer)!.get(0)).toBe(models.get(other.peer)!.get(0));

	await site.until(job, "completed");
	const sessions = await site.options.store.sessions.list();
	const { id, parties, resultHash } = (await other.options.store.sessions.list())[0]!;
	expect(sessions[0]).toMatchObject({ id, parties, resultHash, securityParameters: { recovered: true } });
	expect((await site.options.store.participants.get(`${job}/${other.peer}`))!.participationRounds).toBe(
		sessions.filter((one) => one.parties.includes(other.peer)).length,
	);
}, 60_000);
