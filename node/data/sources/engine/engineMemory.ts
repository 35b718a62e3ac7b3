/** How much memory the engine may use for a table, and the refusals of one that needs more. */
import { totalmem } from "node:os";
import { AlthingError } from "#crypto/error.ts";
import { MAX_NARROW_COLUMNS } from "../../files/limits.ts";

export interface EngineLimits {
	readonly threads: number;
	/** The limit on DuckDB's buffers, without those of a wide table. Spilling to disk is disabled, so exceeding it is an error. */
	readonly memoryMiB: number;
	/** Set if node.yaml does not apply to the reader. Its limit is then a share of the machine's memory. */
	readonly isUnconfigured?: boolean | undefined;
}

/** DuckDB reserves 32 KiB for a text column in each step of a statement, however few rows it has. */
const RESERVED_KIB_PER_COLUMN = 384;
/** What a cell of the current chunk occupies, in those steps and in the node's own buffers. */
const BYTES_PER_CELL = 80;
/** DuckDB's vector size. The daemon imports this file at its start, so it cannot ask DuckDB. */
const CHUNK_ROWS = 2048;
const MACHINE_SHARE = 0.5;

/** Returns DuckDB's limit for a table of this many columns. */
export function computeLimitMiB({ memoryMiB, threads, isUnconfigured }: EngineLimits, columns = 0): number {
	const base = isUnconfigured ? Math.max(memoryMiB, measureMachineShareMiB()) : memoryMiB;
	const reservedKiB = columns > MAX_NARROW_COLUMNS ? threads * columns * RESERVED_KIB_PER_COLUMN : 0;
	return base + Math.ceil(reservedKiB / 1024);
}

/**
 * Refuses a pass over a wide table before it can exhaust the machine's memory.
 * @param source the table's name in errors
 * @param columns the number that the pass reads
 * @throws AlthingError `data.streaming_memory`
 */
export function requireRoom(source: string, columns: number, records = 0, roomMiB?: number): void {
	if (columns <= MAX_NARROW_COLUMNS) return;
	const bytesPerColumn = Math.min(records, CHUNK_ROWS) * BYTES_PER_CELL;
	const limit = Math.floor(((roomMiB ?? measureMachineShareMiB()) * 2 ** 20) / bytesPerColumn);
	if (columns <= limit) return;
	throw new AlthingError(
		"data.streaming_memory",
		`${source} has too many columns for half of this machine's memory. Export at most ${limit.toLocaleString("en")} columns, or use a machine with more memory.`,
		{ source, limit },
	);
}

/** Returns the refusal for one of DuckDB's errors, or undefined if it is not about memory. */
export function explainOutOfMemory(
	source: string,
	limits: EngineLimits,
	error: unknown,
): AlthingError | undefined {
	if (!(error instanceof Error) || !error.message.startsWith("Out of Memory Error")) return undefined;
	return new AlthingError("data.streaming_memory", `${source} ${describeShortage(limits)}.`, { source });
}

/** Returns the predicate of a sentence about a table, followed by the remedies that work for this reader. */
export function describeShortage({ memoryMiB, isUnconfigured }: EngineLimits): string {
	const smaller = "export fewer columns, or Parquet with smaller row groups";
	if (isUnconfigured)
		return `needs more than half of this machine's memory. Use a larger machine, or ${smaller}`;
	return `needs more memory than data.streaming.engineMemoryMiB (${memoryMiB}) allows. Raise it in node.yaml and restart the node, or ${smaller}`;
}

function measureMachineShareMiB(): number {
	const bytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
	return Math.floor((MACHINE_SHARE * bytes) / 2 ** 20);
}
