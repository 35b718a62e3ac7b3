/**
 * Runs the daemons of several data directories, given as arguments, until SIGTERM. They share this process
 * and nothing else: most of a start is loading code, which one process does once.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { startDaemon } from "../../node/daemon/daemon.ts";

const daemons = await Promise.all(
	process.argv.slice(2).map(async (dataDirectory) => {
		const passphrase = (await readFile(join(dataDirectory, "../passphrase"), "utf8")).trim();
		return startDaemon({ dataDirectory, passphrase });
	}),
);
process.send?.("started");
const codes = await Promise.all(daemons.map(({ stopped }) => stopped));
process.exit(Math.max(...codes));
