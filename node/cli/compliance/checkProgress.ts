/** Shows how far the node has read its journal or audit log, while a command waits for that. */
import type { CheckName } from "../../api/compliance/automaticChecks.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { progressOf } from "../analyze/progress.ts";
import type { Output } from "../common/output.ts";

/** Shorter checks are not shown. */
const INTERVAL_MS = 1000;

const STAGES = {
	ledger: ["Replaying the journal", "records"],
	log: ["Verifying the audit log", "entries"],
	controls: ["Reading the audit log", "entries"],
} as const satisfies Partial<Record<CheckName, readonly [stage: string, units: string]>>;

/** Shows the progress of these checks on stderr, until `work` settles. */
export async function withCheckProgress<T>(
	node: RpcClient,
	out: Pick<Output, "json">,
	names: readonly (keyof typeof STAGES)[],
	work: Promise<T>,
): Promise<T> {
	if (out.json) return work;
	let bar: { readonly name: string; readonly show: ReturnType<typeof progressOf>; total: number } | undefined;
	const over = new AbortController();

	async function showProgress(): Promise<void> {
		// The call itself reports a node that does not answer.
		const answer = await node.call("audit.checks", {}, { signal: over.signal }).catch(() => undefined);
		for (const name of names) {
			const progress = answer?.checks.find((check) => check.name === name)?.progress;
			if (progress === undefined || progress.done === progress.total || over.signal.aborted) continue;

			if (bar?.name !== name) {
				bar?.show(bar.total, bar.total);
				const [stage, units] = STAGES[name];
				bar = { name, show: progressOf(stage, process.stderr, undefined, units), total: 0 };
			}
			bar.total = progress.total;
			return bar.show(progress.done, progress.total);
		}
	}

	const timer = setInterval(showProgress, INTERVAL_MS);
	try {
		const result = await work;
		bar?.show(bar.total, bar.total);
		return result;
	} catch (error) {
		if (bar && process.stderr.isTTY) process.stderr.write("\n");
		throw error;
	} finally {
		over.abort();
		clearInterval(timer);
	}
}
