/** Measures what a job costs its daemons: CPU, disk and memory. */
import { globSync, lstatSync } from "node:fs";
import type { Daemon } from "#testnet/daemon.ts";
import { cpuSecondsOf, memoryOf, peakMBOf } from "../../processes.ts";
import type { Figures } from "../runner.ts";

/** The totals of each daemon after a round. */
interface Sample {
	readonly round: number;
	readonly cpuSeconds: readonly number[];
	readonly diskMB: readonly number[];
}

export class Costs {
	readonly #daemons: readonly Daemon[];
	readonly #idleMB: readonly number[];
	readonly #samples: Sample[] = [];

	/** Takes the state before the job. */
	constructor(daemons: readonly Daemon[]) {
		this.#daemons = daemons;
		this.#idleMB = daemons.map(({ pid }) => memoryOf([pid!]).rssMB);
		this.note(0);
	}

	/** Takes a sample. The timed rounds lie between the first and the second call. */
	note(round: number): void {
		this.#samples.push({
			round,
			cpuSeconds: this.#daemons.map(({ pid }) => cpuSecondsOf([pid!])),
			diskMB: this.#daemons.map(({ organization }) => megabytesIn(organization.dataDirectory)),
		});
	}

	figures(): Figures {
		const [idle, first, last] = this.#samples as [Sample, Sample, Sample];
		const rounds = last.round - first.round;
		const cpuSeconds = growth(first.cpuSeconds, last.cpuSeconds);
		const peaksMB = this.#daemons.map(({ pid }) => peakMBOf(pid!));
		return {
			cpuSeconds: cpuSeconds.reduce((sum, one) => sum + one) / cpuSeconds.length / rounds,
			mostCpuSeconds: Math.max(...cpuSeconds) / rounds,
			diskMB: Math.max(...growth(idle.diskMB, last.diskMB)),
			diskMBPerRound: Math.max(...growth(first.diskMB, last.diskMB)) / rounds,
			peakMB: Math.max(...growth(this.#idleMB, peaksMB)),
		};
	}
}

function growth(before: readonly number[], after: readonly number[]): number[] {
	return after.map((value, site) => value - before[site]!);
}

/** The daemon may delete files meanwhile. */
function megabytesIn(folder: string): number {
	const sizes = globSync(`${folder}/**`).map((path) => lstatSync(path, { throwIfNoEntry: false })?.size ?? 0);
	return sizes.reduce((sum, size) => sum + size, 0) / 1e6;
}
