/** Shows how far the node has read a folder. */
import type { PassView } from "../../api/data/passes.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { durationText, progressOf } from "../analyze/progress.ts";
import type { Output } from "../common/output.ts";
import { bytesText, printable } from "../common/text.ts";

/** The time limit of a call that waits for a pass. */
export const LONGEST_PASS_MS = 86_400_000;
/** The options of a call that reads a whole file. */
export const READING = { timeoutMs: LONGEST_PASS_MS };
/** Shorter passes are not shown. */
const INTERVAL_SECONDS = 5;
const BAR_INTERVAL_MS = 1000;

/** Whose passes are shown: a job's, or else those that belong to no job. */
interface Subject {
	readonly job?: string;
}

export function passText({ path, runsOn, files, filesDone, bytes, bytesDone, seconds }: PassView): string {
	const parts = [`${filesDone} of ${files} files`, `${bytesText(bytesDone)} of ${bytesText(bytes)}`];
	if (bytesDone > 0) parts.push(`about ${durationText(1000 * seconds * (bytes / bytesDone - 1))} left`);
	return `Reading ${printable(path)}${runsOn === "ray" ? " on Ray" : ""}: ${parts.join(", ")}`;
}

/** @returns none if the node cannot tell */
export async function passesOf(node: RpcClient, { job }: Subject): Promise<PassView[]> {
	return (await allPasses(node)).filter((pass) => pass.job === job && pass.embedding === undefined);
}

async function allPasses(node: RpcClient): Promise<readonly PassView[]> {
	const answer = await node.call("data.passes", {}).catch(() => undefined);
	return answer?.passes ?? [];
}

/** Shows a progress bar on stderr while the node embeds a dataset's texts or images, until `work` settles. */
export async function withEmbeddingProgress<T>(
	node: RpcClient,
	out: Pick<Output, "json">,
	dataset: string,
	work: Promise<T>,
): Promise<T> {
	let bar: { readonly show: ReturnType<typeof progressOf>; readonly records: number } | undefined;
	let isOver = out.json;
	const timer = setInterval(async () => {
		const passes = (await allPasses(node)).filter((pass) => pass.dataset === dataset);
		const [{ records, recordsDone } = { records: 0, recordsDone: 0 }] = passes.flatMap(
			({ embedding }) => embedding ?? [],
		);
		if (isOver || recordsDone === records) return;
		bar ??= { show: progressOf("Embedding", process.stderr, undefined, "records"), records };
		bar.show(recordsDone, records);
	}, BAR_INTERVAL_MS);
	try {
		const result = await work;
		bar?.show(bar.records, bar.records);
		return result;
	} catch (error) {
		if (bar && process.stderr.isTTY) process.stderr.write("\n");
		throw error;
	} finally {
		isOver = true;
		clearInterval(timer);
	}
}

/** Prints the progress of long passes on stderr, until `work` settles. */
export async function withPassProgress<T>(
	node: RpcClient,
	out: Pick<Output, "note">,
	subject: Subject,
	work: Promise<T>,
): Promise<T> {
	let [shown, isOver] = ["", false];
	const timer = setInterval(async () => {
		const passes = (await passesOf(node, subject)).filter(({ seconds }) => seconds >= INTERVAL_SECONDS);
		const state = passes.map(({ filesDone }) => filesDone).join();
		if (state !== shown && !isOver) for (const pass of passes) out.note(passText(pass));
		shown = state;
	}, 1000 * INTERVAL_SECONDS);
	try {
		return await work;
	} finally {
		isOver = true;
		clearInterval(timer);
	}
}
