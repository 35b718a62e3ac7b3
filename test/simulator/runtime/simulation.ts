/** One scenario's sites, network and time. */
import { createHash } from "node:crypto";
import { Internet, type SentPacket } from "./network/internet.ts";
import type { Wires } from "./network/wires.ts";
import { Site } from "./site.ts";
import { runOutside, SimulatedProcess, type System } from "./system/process.ts";
import { RandomStream } from "./system/randomness.ts";
import { type Limits, Scheduler } from "./system/scheduler.ts";

/** Above the highest process id of Linux, so that /proc has no entry for a simulated process. */
const FIRST_PID = 2 ** 22 + 1;
const FIRST_POLL_MS = 100;

export interface SimulationOptions {
	readonly seed: string;
	readonly folder: string;
	readonly epochMs: number;
	readonly latencyMs: readonly [number, number];
}

export class Simulation {
	readonly sites: Site[] = [];
	/** The paths between the sites, and their faults. */
	readonly network: Wires;
	/** For the scenario's own choices. Drawing from it changes nothing that the nodes draw. */
	readonly random: RandomStream;
	readonly #folder: string;
	readonly #system: System;
	readonly #internet: Internet;
	readonly #script: SimulatedProcess;
	readonly #trace = createHash("sha256");

	constructor({ seed, folder, epochMs, latencyMs }: SimulationOptions) {
		let pid = FIRST_PID;
		const system: System = {
			scheduler: new Scheduler(),
			random: new RandomStream(`${seed}/system`),
			epochMs,
			processes: new Map(),
			createPid: () => pid++,
		};
		this.#folder = folder;
		this.#system = system;
		this.#internet = new Internet(system, latencyMs);
		this.#script = new SimulatedProcess({ name: "scenario", system, clockOffsetMs: 0, timeTask: () => 0 });
		this.network = this.#internet.wires;
		this.random = new RandomStream(`${seed}/scenario`);
		this.tap(({ atMs, kind, from, to, channel, body, blob }) => {
			this.#trace.update(`${atMs} ${kind} ${from} ${to} ${channel} ${body.length}`).update(body);
			if (blob !== undefined) this.#trace.update(blob);
		});
	}

	/** Milliseconds since the scenario began. */
	get nowMs(): number {
		return this.#system.scheduler.nowMs;
	}

	get events(): number {
		return this.#system.scheduler.events;
	}

	/** A hash of the times and bytes of all packets so far. */
	get digest(): string {
		return this.#trace.copy().digest("hex").slice(0, 16);
	}

	/** Adds a machine with an empty disk. */
	addSite(): Site {
		const site = new Site(this.sites.length, this.#folder, this.#system, this.#internet);
		this.sites.push(site);
		return site;
	}

	/** Calls back for each packet as it leaves a node, inside that node. Returns a function that removes the tap. */
	tap(listener: (packet: SentPacket) => void): () => void {
		this.#internet.taps.add(listener);
		return () => void this.#internet.taps.delete(listener);
	}

	sleep(durationMs: number): Promise<void> {
		return this.#script.later(durationMs, () => {});
	}

	/** Calls back after a delay. An error in the callback ends the scenario. Returns a function that cancels the call. */
	after(delayMs: number, callback: () => unknown): () => void {
		return this.#script.after(delayMs, callback);
	}

	/**
	 * Resolves with the first answer that is neither undefined nor false, or with undefined once the time is up. Each pause
	 * between two looks is half as long again as the last.
	 */
	async until<Found>(
		look: () => Found | undefined | false | Promise<Found | undefined | false>,
		withinMs: number,
	): Promise<Found | undefined> {
		const deadlineMs = this.nowMs + withinMs;
		for (let pauseMs = FIRST_POLL_MS; ; pauseMs *= 1.5) {
			const found = await look();
			if (found !== undefined && found !== false) return found;
			if (this.nowMs >= deadlineMs) return undefined;
			await this.sleep(Math.max(1, Math.min(pauseMs, deadlineMs - this.nowMs)));
		}
	}

	/** Runs the script and all that it starts. Every process is killed when it settles. */
	async play<Result>(script: () => Promise<Result>, limits: Limits): Promise<Result> {
		const { promise, resolve, reject } = Promise.withResolvers<Result>();
		let isDone = false;
		const finish = () => {
			isDone = true;
		};
		promise.then(finish, finish);
		this.#script.onUncaught = reject;
		this.#script.onOutput = (stream, text) => runOutside(() => process[stream].write(text));
		this.#script.later(0, script).then(resolve, reject);
		try {
			await this.#system.scheduler.runUntil(() => isDone, limits);
			return await promise;
		} catch (error) {
			if (process.env.ALTHING_SIMULATOR_LOGS === "1")
				for (const { name, log } of this.sites)
					for (const line of log) console.error(name, JSON.stringify(line));
			throw error;
		} finally {
			this.end();
		}
	}

	/** Runs events for a caller that stays outside the simulation, and has no script. */
	runUntil(isDone: () => boolean): Promise<void> {
		return this.#system.scheduler.runUntil(isDone, { maximumMs: Infinity, maximumEvents: Infinity });
	}

	/** Kills every process. */
	end(): void {
		this.#internet.taps.clear();
		for (const process of [...this.#system.processes.values()]) process.end("SIGKILL");
		for (const { disk } of this.sites) disk.unmount();
	}
}
