/** The cluster's part of `althing doctor`: the connection, and each worker's key, build and access to the data. */
import { once } from "node:events";
import { AlthingError } from "#crypto/error.ts";
import type { DoctorReport } from "../../api/operations/node.ts";
import type { Cluster } from "./cluster.ts";
import type { ClusterWorker } from "./driver.ts";
import type { ProbedSet } from "./messages.ts";

type Check = DoctorReport["checks"][number];

/** Within the time limit of `node.doctor`. */
const TIMEOUT_MS = 45_000;

/** @param folders the datasets whose passes go to the cluster */
export async function clusterChecks(
	cluster: Cluster,
	folders: readonly ProbedSet[],
	late = AbortSignal.timeout(TIMEOUT_MS),
): Promise<Check[]> {
	const name = "Ray cluster";
	const { address } = cluster.config;
	try {
		const workers = await Promise.race([cluster.workers(), once(late, "abort").then(() => [])]);
		late.throwIfAborted();
		const cpus = workers.reduce((sum, worker) => sum + worker.cpus, 0);
		const detail = `${address}, workers: ${workers.length}, CPUs: ${cpus}`;
		if (workers.length === 0)
			return [{ name, state: "warning", detail, remedy: "start a worker, unless an autoscaler does" }];
		const checks = workers.map((worker) => workerCheck(cluster, worker, folders, AbortSignal.any([late])));
		return [{ name, state: "ok", detail }, ...(await Promise.all(checks))];
	} catch (error) {
		return [failed(name, error, late)];
	}
}

async function workerCheck(
	cluster: Cluster,
	{ id, host }: ClusterWorker,
	folders: readonly ProbedSet[],
	late: AbortSignal,
): Promise<Check> {
	const name = `Ray worker ${host} (${id.slice(0, 8)})`;
	try {
		await cluster.probe(folders, late, id);
		const detail = `has this node's key and build ${cluster.build}; readable folders: ${folders.length}`;
		return { name, state: "ok", detail };
	} catch (error) {
		return failed(name, error, late);
	}
}

/** Returns a check for other roles than the operator's. A worker's error may name a file, whose name may come from records. */
export function withoutCause(check: Check): Check {
	return check.state === "failed"
		? { ...check, detail: "failed", remedy: "an administrator's `althing doctor` says why" }
		: check;
}

function failed(name: string, error: unknown, late: AbortSignal): Check {
	if (late.aborted)
		return { name, state: "failed", detail: "did not answer in time", remedy: "see `ray status`" };
	if (!(error instanceof AlthingError)) throw error;
	return { name, state: "failed", detail: error.message };
}
