/** Progress of a sweep stage: one updating line on a terminal, and a periodic log line elsewhere. */
import type { Streams } from "../common/output.ts";

const BAR_CELLS = 12;
const LOG_EVERY_MS = 10_000;

/** Returns a callback to invoke before the stage's first trial and after each trial. */
export function progressOf(
	stage: string,
	stream: Streams["stderr"] & { readonly columns?: number },
	nowMs: () => number = () => performance.now(),
	units = "trials",
): (done: number, total: number) => void {
	const startedMs = nowMs();
	let toldMs = startedMs;
	return (done, total) => {
		const elapsedMs = nowMs() - startedMs;
		const isOver = done === total;
		const left = done === 0 ? "" : `, ${durationText((elapsedMs / done) * (total - done))} left`;
		const line = isOver
			? `${stage}: ${total} ${units} in ${durationText(elapsedMs)}`
			: `${stage}: ${done}/${total}${left}`;
		if (stream.isTTY) {
			const bar = "█".repeat(Math.floor((BAR_CELLS * done) / total)).padEnd(BAR_CELLS, "░");
			// Truncate the line, because a wrapped line cannot be overwritten.
			stream.write(
				`\r\u001b[K${isOver ? `${line}\n` : `${bar} ${line}`.slice(0, (stream.columns || 80) - 1)}`,
			);
		} else if (isOver || nowMs() - toldMs >= LOG_EVERY_MS) {
			toldMs = nowMs();
			stream.write(`${line}\n`);
		}
	};
}

export function durationText(durationMs: number): string {
	const seconds = Math.ceil(durationMs / 1000);
	return seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
}
