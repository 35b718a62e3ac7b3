/** A partner that falsely names a void result must not get a second vector for the next round. */
import { expect, test } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { restore, voidResult } from "#protocols/training/checkpoint.ts";
import { hashOfState, resultHash } from "#protocols/training/index.ts";
import { JobSimulation } from "./jobSimulation.ts";

/** Returns the models that the victim trained on for round 1, and the vectors that it released in that round. */
function exactPair(lies: boolean) {
	const models = new Set<string>();
	let vectors = 0;
	let inputs = 0;
	let isSilent = false;
	const job: JobSimulation = new JobSimulation({
		...{ members: 2, corruption: 1, minimumSurvivors: 2, latencyMs: [20, 20] },
		configure: (options) => ({ ...options, hasNoise: false }),
		execute(index, task) {
			if (index === victim && task.kind === "contribute" && task.round === 1)
				models.add(toHex(hashOfState(task.state)));
			if (index === victim && task.kind === "charge" && task.round === 1 && task.output) vectors++;
			return undefined;
		},
	});
	const cheater = job.coordinator;
	const victim = 1 - cheater;
	const { simulation } = job;
	const { certified: start } = restore(job.options[0]!);
	const from = resultHash(voidResult(start, "job", { iteration: 0, lost: job.peers }));

	function lie() {
		const message = { kind: "status", round: 1, from, asks: false } as const;
		// The cheater's own machine follows too.
		for (const to of [0, 1]) simulation.inject({ from: job.peer(1 - to), to: job.peer(to), message });
		isSilent = false;
	}
	simulation.intercept(({ from, message }) => {
		if (message.kind !== "sum" || message.round !== 1) return undefined;
		if (from === job.peer(cheater)) return isSilent ? [] : undefined;
		if (job.kind(message) === "input" && ++inputs === 1 && lies) {
			isSilent = true;
			simulation.at(simulation.nowMs + 100, lie);
		}
		return undefined;
	});
	job.run(60_000);
	job.check({ done: false });
	return { models: models.size, vectors };
}

// Spec: REC-3
test.each([
	["an honest partner", false],
	["a partner that names a void result after it has the input", true],
])("an exact job sends one vector a round to %s", (_, lies) => {
	expect(exactPair(lies)).toEqual({ models: 1, vectors: 1 });
});
