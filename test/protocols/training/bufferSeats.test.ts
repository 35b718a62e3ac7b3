/** Buffered rounds: a member that gives no input cannot keep a seat in the buffer. */
import { expect, test } from "vitest";
import { JobSimulation } from "./jobSimulation.ts";

const ROUNDS = 3;

/** Five members and three seats, all of which must survive. One member's keys always arrive first. */
function withFastMember(): { readonly job: JobSimulation; readonly fast: number; readonly other: number } {
	const job = new JobSimulation({
		members: 5,
		corruption: 1,
		minimumSurvivors: 3,
		rounds: ROUNDS,
		roundsPerEpoch: 1,
		taskMs: (_index, task) => (task.kind === "prepare" ? 200 : undefined),
		configure: (options) => ({ ...options, buffer: { capacity: 3, maximumStaleness: 4 } }),
	});
	const other = job.coordinator;
	const fast = (other + 1) % 5;
	job.simulation.intercept((envelope, nowMs) => {
		if (job.kind(envelope.message) !== "keys" || envelope.from === job.peer(fast)) return undefined;
		job.simulation.at(nowMs + 60, () => job.simulation.inject(envelope));
		return [];
	});
	return { job, fast, other };
}

test("a member whose charge is refused offers no more in that round", () => {
	const { job, fast } = withFastMember();
	job.broke.add(job.peer(fast));
	const offers = new Set<string>();
	job.simulation.intercept(({ from, message }) => {
		const isOffer = from === job.peer(fast) && job.kind(message) === "keys";
		if (isOffer && message.kind === "sum" && message.message.kind === "session" && message.round === 0)
			offers.add(`iteration ${message.message.iteration}`);
		return undefined;
	});
	job.run();
	job.check();
	expect([...offers]).toEqual(["iteration 0"]);
});

test.each(["bundle", "ack", "input"] as const)(
	"a member that takes a seat and withholds its %s is passed over by the next coordinator",
	{ tags: "slow" },
	(kind) => {
		const { job, fast, other } = withFastMember();
		job.rewrite(fast, "open", () => null);
		job.rewrite(fast, kind, () => null);
		job.run();
		for (const { survivors } of job.check({ ignore: [fast] }))
			expect(survivors).not.toContain(job.peer(fast));
		// One iteration with the member in its seat, and one that it may lead.
		for (const { attempt } of job.results()) expect(attempt).toBeLessThanOrEqual(2);
		expect(job.outputs(other, "retry").length).toBeGreaterThan(0);
	},
);
