/** Runs programs that would reach beyond this machine in namespaces of their own. It needs Linux and root. */
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";

/**
 * The prefix of a command that gets a network with only loopback. Ray contacts outside addresses, and torchrun listens on
 * every interface. All the command's processes end with it.
 */
export const ISOLATED = [
	...["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"],
	...["sh", "-c", 'ip link set lo up && exec "$@"', "sh"],
];

/** Whether Python can be isolated here, and has these modules. */
export function canRunIsolated(env: NodeJS.ProcessEnv, ...modules: string[]): boolean {
	const finds = "import importlib.util, sys; sys.exit(not all(map(importlib.util.find_spec, sys.argv[1:])))";
	return spawnSync("env", [...ISOLATED, "python3", "-c", finds, ...modules], { env }).status === 0;
}

/** Reads a file of /proc. It is empty if the process has ended. */
export function processFile(pid: number, name: string): string {
	try {
		return readFileSync(`/proc/${pid}/${name}`, "utf8");
	} catch {
		return "";
	}
}

/** Returns these processes and all that descend from them, parents first. */
export function withDescendants(pids: readonly number[]): number[] {
	const all = readdirSync("/proc").map(Number).filter(Number.isInteger);
	const byParent = Map.groupBy(all, (pid) => Number(/.*\) . (\d+)/.exec(processFile(pid, "stat"))?.[1]));
	const found = new Set(pids);
	for (const pid of found) for (const child of byParent.get(pid) ?? []) found.add(child);
	return [...found];
}
