/**
 * Room for V8's heap to grow while quick rounds move long vectors.
 *
 * Buffers count against the heap's limit, and V8 leaves a steady heap some 10 MB. With 100,000 parameters it would mark
 * the whole heap every third round. The flag is not set for good, because V8 refuses cached code that was compiled
 * under other flags, Node's own too: every thread would start more slowly.
 */
import { setFlagsFromString } from "node:v8";
import type { RoundUsage } from "./roundMeter.ts";

/** Read anew after each full collection; 0 leaves the growth to V8. */
const FLAG = "--heap-growing-percent";
const GROWTH_PERCENT = 150;
const MIN_ROUND_BYTES = 2 ** 17;
/** Beside a longer round a collection costs little. */
export const LONGEST_ROUND_MS = 3000;

export class HeapRoom {
	readonly #isGiven: boolean;
	readonly #setFlag: (flag: string) => void;
	#timer: NodeJS.Timeout | undefined;

	/** @param given flags that the process was started with: they stay */
	constructor(given: readonly string[] = process.execArgv, setFlag = setFlagsFromString) {
		this.#isGiven = given.some((flag) => flag.replaceAll("_", "-").startsWith(FLAG));
		this.#setFlag = setFlag;
	}

	roundEnded({ seconds, bytesReceived }: Pick<RoundUsage, "seconds" | "bytesReceived">): void {
		if (this.#isGiven || bytesReceived < MIN_ROUND_BYTES || seconds * 1000 > LONGEST_ROUND_MS) return;
		if (this.#timer === undefined) this.#setFlag(`${FLAG}=${GROWTH_PERCENT}`);
		clearTimeout(this.#timer);
		this.#timer = setTimeout(() => {
			this.#timer = undefined;
			this.#setFlag(`${FLAG}=0`);
		}, LONGEST_ROUND_MS).unref();
	}
}

/** Flags hold for the whole process. */
export const heapRoom = new HeapRoom();
