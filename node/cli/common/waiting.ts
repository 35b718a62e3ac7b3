/** Lets a command wait for other organizations, and say whom it is waiting for. */
import { setTimeout as sleep } from "node:timers/promises";
import { Option } from "commander";
import { AlthingError } from "#crypto/error.ts";
import { parsePositive } from "./arguments.ts";
import type { Output } from "./output.ts";
import { printable } from "./text.ts";

const LOOK_MS = 500;

/** Something that has yet to happen. */
export class Awaited {
	/** Completes "Waiting for", as in `Hospital B to ask to join`. */
	readonly what: string;
	/** The failure of a command that does not wait. */
	readonly error: AlthingError;

	constructor(what: string, error?: AlthingError) {
		this.what = what;
		this.error =
			error ?? new AlthingError("cli.wait_timeout", `Still waiting for ${what}. Pass --wait SECONDS.`);
	}
}

/** @param what completes "how long to wait for" */
export function waitOption(what: string): Option {
	return new Option("--wait <seconds>", `how long to wait for ${what} (exit code 7 on timeout)`).argParser(
		parsePositive,
	);
}

/**
 * Repeats `look` until it returns a value, and prints each new thing that it waits for.
 * @param timeoutSeconds undefined to look once
 * @throws AlthingError `cli.wait_timeout`, or without a timeout the error of {@link Awaited}
 */
export async function waitFor<Value>(
	out: Pick<Output, "note">,
	timeoutSeconds: number | undefined,
	look: () => Promise<Value | Awaited>,
): Promise<Value> {
	const deadlineMs = performance.now() + (timeoutSeconds ?? 0) * 1000;
	for (let noted = ""; ;) {
		const found = await look();
		if (!(found instanceof Awaited)) return found;
		if (timeoutSeconds === undefined) throw found.error;

		const { what } = found;
		const leftMs = deadlineMs - performance.now();
		if (leftMs <= 0)
			throw new AlthingError("cli.wait_timeout", `Waited ${timeoutSeconds} s for ${what}.`, {
				awaited: what,
			});
		if (what !== noted) out.note(`Waiting for ${printable(what)} ...`);
		noted = what;
		await sleep(Math.min(LOOK_MS, leftMs));
	}
}
