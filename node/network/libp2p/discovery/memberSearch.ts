/**
 * Schedules DHT searches. A query opens a stream to every peer on its path, so the node only searches when it
 * could learn something.
 */
import type { Discovery } from "./discovery.ts";

/** A short delay that batches peers that appear together. */
const SOON_MS = 200;
const FIRST_PAUSE_MS = 2_000;

export interface MemberSearchOptions {
	readonly discovery: Pick<Discovery, "fill" | "provide">;
	/** Finds the federation's nodes and dials their addresses. */
	readonly discover: () => Promise<unknown>;
	readonly isMember: () => boolean;
	/** Whether a member is disconnected or no member is known. */
	readonly missesSomebody: () => boolean;
	readonly longestPauseMs: number;
}

/**
 * Fills the routing table shortly after peers appear, then searches for missing members with exponential
 * backoff.
 */
export class MemberSearch {
	readonly #options: MemberSearchOptions;
	#state: "new" | "waiting" | "looking" | "stopped" = "new";
	#timer: NodeJS.Timeout | undefined;
	#pauseMs = SOON_MS;
	#isFilled = false;

	constructor(options: MemberSearchOptions) {
		this.#options = options;
	}

	/** Starts the search. Call it once there is a peer to query. */
	start(): void {
		if (this.#state === "new") this.#wait();
	}

	/** Brings the next search forward after a membership change. */
	hurry(): void {
		if (this.#pauseMs === SOON_MS) return;
		this.#pauseMs = SOON_MS;
		if (this.#state === "waiting") this.#wait();
	}

	stop(): void {
		this.#state = "stopped";
		clearTimeout(this.#timer);
	}

	#wait(): void {
		this.#state = "waiting";
		clearTimeout(this.#timer);
		this.#timer = setTimeout(() => void this.#look(), this.#pauseMs * (0.8 + 0.4 * Math.random()));
		this.#timer.unref();
	}

	async #look(): Promise<void> {
		const { discovery, discover, isMember, missesSomebody, longestPauseMs } = this.#options;
		this.#state = "looking";
		this.#pauseMs = Math.min(Math.max(FIRST_PAUSE_MS, 2 * this.#pauseMs), longestPauseMs);
		if (!this.#isFilled || missesSomebody()) {
			// A member may have started at a new address, so it announces itself once. Later its record serves the
			// members that it cannot reach.
			const announces = !this.#isFilled && isMember();
			this.#isFilled = true;
			await discovery.fill();
			if (announces || (isMember() && missesSomebody())) await discovery.provide();
			if (missesSomebody()) await discover().catch(() => {});
		}
		if (this.#state === "looking") this.#wait();
	}
}
