/** One date for all nodes and commands of a test, which only moves forward. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { FleetNode } from "../daemon/fleet.ts";

export const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;

export class Calendar {
	/** The URL that a process imports first, to follow this calendar. */
	readonly preload: string;
	readonly #file: string;
	#aheadMs = 0;
	#turn = 0;

	constructor(folder: string) {
		this.#file = join(folder, "calendar.json");
		this.preload = new URL(`preload.mjs?${new URLSearchParams({ file: this.#file })}`, import.meta.url).href;
		this.#write(false);
	}

	get nowMs(): number {
		return Date.now() + this.#aheadMs;
	}

	/** The number of whole days since the start. */
	get day(): number {
		return Math.floor(this.#aheadMs / DAY_MS);
	}

	/** Lets time pass. All running nodes get the new date before any fires a timer, so that their messages agree on it. */
	async pass(durationMs: number, nodes: readonly FleetNode[]): Promise<void> {
		this.#aheadMs += durationMs;
		const running = nodes.filter(({ isRunning }) => isRunning);

		for (const firesTimers of [false, true]) {
			this.#write(firesTimers);
			for (const node of running) node.send("SIGUSR2");
			await Promise.all(
				running.map((node) => node.untilLogged(({ msg, turn }) => msg === "calendar" && turn === this.#turn)),
			);
		}
	}

	#write(firesTimers: boolean): void {
		writeFileSync(this.#file, JSON.stringify({ turn: ++this.#turn, aheadMs: this.#aheadMs, firesTimers }));
	}
}
