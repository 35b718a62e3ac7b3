/** `althing stop`: asks the node to stop and waits until it has. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { AlthingError } from "#crypto/error.ts";
import { LOCK_FILE } from "../../lifecycle/instanceLock.ts";
import { STOP_DEADLINE_MS } from "../../lifecycle/lifecycle.ts";
import type { Session } from "../common/session.ts";

const LOOK_MS = 100;

/** Throws `rpc.not_running`, `node.stop_timeout`. */
export async function stop({ client, dataDirectory }: Session): Promise<void> {
	const node = await client();
	const { drainSeconds } = await node.call("node.stop", {});
	const lock = join(dataDirectory, LOCK_FILE);
	// A remote node has no lock file here. Its RPC server is the first component to stop.
	const isThere = existsSync(lock) ? async () => existsSync(lock) : () => answers(node);
	for (let waitedMs = 0; waitedMs < drainSeconds * 1000 + STOP_DEADLINE_MS + 5_000; waitedMs += LOOK_MS) {
		if (!(await isThere())) return;
		await delay(LOOK_MS);
	}
	throw new AlthingError("node.stop_timeout", "The node has not stopped yet. Check its log for the reason.");
}

async function answers(node: Awaited<ReturnType<Session["client"]>>): Promise<boolean> {
	return node.call("node.status", {}).then(
		() => true,
		() => false,
	);
}
