/** Watches a process that the node has started, until it attaches, ends or runs out of time. */
import { CodeFailure, type LastWords } from "../api/jobs/codeFailure.ts";
import { type BundlesConfig, bundlesConfig } from "../config/bundles.ts";

/** A shorter start is no reason for a job to count as waiting. */
export const USUAL_START_MS = 10_000;

export interface StartedProcess {
	/** Never rejects. */
	readonly ended: Promise<LastWords>;
	/** How long another process may attach after this one has ended well, because a command may only launch it. */
	readonly launchesMs?: number;
}

/** Returns `bundles.startMinutes`, which has its default also on a node that takes no code with jobs. */
export function startMinutesOf(config: Pick<BundlesConfig, "startMinutes"> | undefined): number {
	return bundlesConfig.shape.startMinutes.parse(config?.startMinutes);
}

export class ProcessStart {
	readonly since = new Date();
	readonly process: StartedProcess;
	readonly #name: string;
	readonly #outcome = Promise.withResolvers<CodeFailure | undefined>();
	readonly #timers: NodeJS.Timeout[];
	#isLoading = true;
	#hasAttached = false;

	/** @param stop ends the process when its time is over */
	constructor(name: string, process: StartedProcess, limitMinutes: number, stop: () => void) {
		this.#name = name;
		this.process = process;

		const giveUp = () => {
			stop();
			const what = `was stopped, because it was still loading after ${limitMinutes} min. To give it longer, raise bundles.startMinutes in node.yaml`;
			// A process that ignores the signal must not keep its callers waiting.
			this.#fail(what, { output: "" }, { startMinutes: limitMinutes });
		};
		this.#timers = [setTimeout(giveUp, limitMinutes * 60_000).unref()];

		void process.ended.then((words) => {
			if (!this.#isLoading) return;
			const fail = () => this.#fail("ended before it attached", words);
			const { launchesMs } = process;
			if (words.exitCode !== 0 || launchesMs === undefined) fail();
			else this.#timers.push(setTimeout(fail, launchesMs).unref());
		});
	}

	get isLoading(): boolean {
		return this.#isLoading;
	}

	get hasAttached(): boolean {
		return this.#hasAttached;
	}

	/** Resolves when the process has attached, or with the reason why it never will. */
	get outcome(): Promise<CodeFailure | undefined> {
		return this.#outcome.promise;
	}

	noteAttached(): void {
		this.#timers.forEach(clearTimeout);
		this.#isLoading = false;
		this.#hasAttached = true;
		this.#outcome.resolve(undefined);
	}

	#fail(what: string, words: LastWords, facts: object = {}): void {
		this.#timers.forEach(clearTimeout);
		this.#isLoading = false;
		const name = this.#name;
		const message = `the code of trainer ${name} ${what}; the operator can see its output with \`althing trainer log ${name}\``;
		this.#outcome.resolve(
			new CodeFailure({ code: "trainer.away", message, facts: { name, ...facts } }, words),
		);
	}
}
