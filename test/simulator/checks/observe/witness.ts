/** What the checks of one run observe together. */
import type { Run, Violation } from "../../scenarios/history.ts";
import { Traffic } from "./traffic.ts";
import { World } from "./world.ts";

export interface Witness {
	readonly run: Run;
	readonly world: World;
	readonly traffic: Traffic;
	/** The jobs that a check has found stuck. Later checks do not wait for them again. */
	readonly stuck: Set<string>;
}

const witnesses = new WeakMap<Run, Witness>();

export function findWitness(run: Run): Witness {
	const witness = witnesses.get(run) ?? {
		run,
		world: new World(run),
		traffic: new Traffic(run.simulation),
		stuck: new Set<string>(),
	};
	witnesses.set(run, witness);
	return witness;
}

/** Looks until nothing is wrong, and resolves with what is still wrong once the time is up. */
export async function awaitNone(
	{ run }: Witness,
	look: () => Promise<Violation[]>,
	withinMs: number,
): Promise<Violation[]> {
	let violations: Violation[] = [];
	await run.simulation.until(async () => {
		violations = await look();
		return violations.length === 0;
	}, withinMs);
	return violations;
}

export function nameJob(id: string): string {
	return `job ${id.slice(0, 8)}`;
}
