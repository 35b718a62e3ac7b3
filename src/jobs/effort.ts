/**
 * The cost model by which the protocols of a job are compared. A technique counts its operations, and short
 * benchmarks measure how long each one takes on this machine.
 */

/** The cost along the critical path, assuming that every organization has a machine like this one. */
export interface Effort {
	/** Processor time. */
	readonly cpuSeconds: number;
	/** Bytes sent, counting the party that sends the most in each round. */
	readonly bytes: number;
	/** The number of sequential messages. */
	readonly rounds: number;
}

/** The network between the organizations. */
export interface Link {
	readonly roundTripMs: number;
	readonly megabitsPerSecond: number;
}

export function secondsOf({ cpuSeconds, bytes, rounds }: Effort, link: Link): number {
	const { roundTripMs, megabitsPerSecond } = link;
	return cpuSeconds + (rounds * roundTripMs) / 2000 + (8 * bytes) / (megabitsPerSecond * 1e6);
}

/** A short benchmark of a protocol's operations. */
export interface Sample<Speeds> {
	/** A unique name, under which the result is cached. */
	readonly name: string;
	take(): Promise<Speeds> | Speeds;
}

const taken = new Map<string, Promise<unknown>>();

/**
 * Returns the cached result of a benchmark. The first call runs it twice and keeps the second result, because
 * cold code is slow.
 */
export function measured<Speeds>(sample: Sample<Speeds>): Promise<Speeds> {
	const known = taken.get(sample.name) as Promise<Speeds> | undefined;
	if (known !== undefined) return known;
	const speeds = takenWarm(sample);
	taken.set(sample.name, speeds);
	// It may have run out of memory, so the next job tries again.
	speeds.catch(() => taken.delete(sample.name));
	return speeds;
}

async function takenWarm<Speeds>({ take }: Sample<Speeds>): Promise<Speeds> {
	await take();
	return take();
}

/** Measures a step in this thread's processor time, which other load on the machine barely affects. */
export async function cpuSecondsOf<T>(
	step: () => T | Promise<T>,
): Promise<{ readonly value: T; readonly cpuSeconds: number }> {
	const before = process.threadCpuUsage();
	const value = await step();
	const { user, system } = process.threadCpuUsage(before);
	return { value, cpuSeconds: (user + system) / 1e6 };
}
