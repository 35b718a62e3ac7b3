/** Limits the processes that load outside jobs, each of which may take an hour and half of the memory. */
import type { PeerId } from "../../crypto/primitives/identity.ts";

/** How many may run at once: for this node's own users, for one member's proposals, and for those of all members. */
export const MAX_STARTS = { own: 4, member: 2, members: 4 } as const;

/** Who has a process started. */
export interface Asker {
	/** The submitter of the proposal, if no user of this node asks. */
	readonly member?: PeerId | undefined;
	/** Asked every second. Once it is false, the process is stopped, or never started. */
	readonly isWanted?: () => boolean;
	/** Called when the wait for a place is over. */
	readonly onTurn?: () => void;
}

interface Place {
	readonly member: PeerId | undefined;
	readonly begin: () => void;
}

export class StartQueue {
	readonly #running = new Set<Place>();
	readonly #waiting = new Set<Place>();

	/**
	 * Runs `work` as soon as its asker has a free place. Members cannot take the places of this node's users.
	 * @param unwanted ends the wait, which then throws its reason
	 */
	async run<T>(member: PeerId | undefined, unwanted: AbortSignal, work: () => Promise<T>): Promise<T> {
		const turn = Promise.withResolvers<void>();
		const place = { member, begin: turn.resolve };
		unwanted.addEventListener("abort", () => turn.resolve());
		this.#waiting.add(place);
		this.#admit();

		try {
			await turn.promise;
			unwanted.throwIfAborted();
			return await work();
		} finally {
			this.#waiting.delete(place);
			this.#running.delete(place);
			this.#admit();
		}
	}

	#admit(): void {
		for (const place of this.#waiting) {
			if (!this.#hasRoom(place)) continue;
			this.#waiting.delete(place);
			this.#running.add(place);
			place.begin();
		}
	}

	#hasRoom({ member }: Place): boolean {
		const running = [...this.#running];
		const same = running.filter((other) => other.member === member).length;
		if (member === undefined) return same < MAX_STARTS.own;
		const proposed = running.filter((other) => other.member !== undefined).length;
		return same < MAX_STARTS.member && proposed < MAX_STARTS.members;
	}
}
