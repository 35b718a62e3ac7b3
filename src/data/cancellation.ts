/** Ends a pass over a record source when a signal aborts. */
import { AlthingError } from "../../crypto/error.ts";
import type { PassHints, RecordSource } from "./columns.ts";

/** Yields a source's chunks, and interrupts the source when the signal aborts. */
export async function* chunksUntil<Chunk>(
	source: Pick<RecordSource, "name" | "interrupt"> & {
		chunks(parts?: undefined, hints?: PassHints): AsyncIterable<Chunk>;
	},
	signal: AbortSignal | undefined,
	hints?: PassHints,
): AsyncIterable<Chunk> {
	const interrupt = () => source.interrupt();
	signal?.addEventListener("abort", interrupt);
	try {
		for await (const chunk of source.chunks(undefined, hints)) {
			if (signal?.aborted) break;
			yield chunk;
		}
	} catch (error) {
		// The source's error about the interruption is replaced below.
		if (!signal?.aborted) throw error;
	} finally {
		signal?.removeEventListener("abort", interrupt);
	}
	if (signal?.aborted) throw passEnded(source.name);
}

/** Returns the error for a pass whose signal has aborted. */
export function passEnded(source: string): AlthingError {
	return new AlthingError("data.pass_ended", `The pass over ${source} was canceled.`);
}
