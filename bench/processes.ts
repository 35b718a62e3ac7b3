/** Memory and CPU of a sandbox's processes, read from outside in /proc, the same way for every system. */
import { readdirSync, readFileSync } from "node:fs";

/** USER_HZ, the unit of times in /proc/PID/stat. */
const TICKS_PER_SECOND = 100;

/**
 * Memory in 10^6 bytes. RSS counts a shared page in every process that maps it, while PSS divides it among
 * them.
 */
export interface Memory {
	readonly rssMB: number;
	readonly pssMB: number;
}

/**
 * Returns all processes that a sandbox's program started. The program itself is only a launcher, and is
 * excluded.
 */
export function launchedIn(sandboxPid: number): number[] {
	return withDescendants([sandboxPid]).slice(2);
}

/** Returns these processes and all their descendants, parents first. */
export function withDescendants(pids: readonly number[]): number[] {
	const all = readdirSync("/proc").map(Number).filter(Number.isInteger);
	const children = Map.groupBy(all, (pid) => statOf(pid).parent);
	const below = (pid: number): number[] => [pid, ...(children.get(pid) ?? []).flatMap(below)];
	return pids.flatMap(below);
}

/** The id that a process has inside its sandbox. */
export function innerPid(pid: number): number {
	return Number(/^NSpid:.*\s(\d+)$/m.exec(procFile(pid, "status"))?.[1]);
}

export function memoryOf(pids: readonly number[]): Memory {
	const text = pids.map((pid) => procFile(pid, "smaps_rollup")).join("");
	const megabytes = (line: RegExp) =>
		([...text.matchAll(line)].reduce((sum, [, kibibytes]) => sum + Number(kibibytes), 0) * 1024) / 1e6;
	return { rssMB: megabytes(/^Rss: +(\d+)/gm), pssMB: megabytes(/^Pss: +(\d+)/gm) };
}

/** Returns the largest resident set that a process has had, in 10^6 bytes. */
export function peakMBOf(pid: number): number {
	return (Number(/^VmHWM:\s+(\d+)/m.exec(procFile(pid, "status"))?.[1]) * 1024) / 1e6;
}

/** Returns the CPU seconds of these processes, including all threads and children that have exited. */
export function cpuSecondsOf(pids: readonly number[]): number {
	return pids.reduce((sum, pid) => sum + statOf(pid).ticks, 0) / TICKS_PER_SECOND;
}

/** Reads fields 4 and 14 to 17 of proc_pid_stat(5). The name before them may contain spaces. */
function statOf(pid: number): { readonly parent: number; readonly ticks: number } {
	const text = procFile(pid, "stat");
	const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
	return {
		parent: Number(fields[1]),
		ticks: fields.slice(11, 15).reduce((sum, one) => sum + Number(one), 0),
	};
}

/** Reads a file from /proc. Returns an empty string if the process has exited. */
function procFile(pid: number, name: string): string {
	try {
		return readFileSync(`/proc/${pid}/${name}`, "utf8");
	} catch (error) {
		const { code } = error as NodeJS.ErrnoException;
		if (code === "ENOENT" || code === "ESRCH") return "";
		throw error;
	}
}
