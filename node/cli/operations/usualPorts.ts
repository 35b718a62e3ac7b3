/** Decides whether a new node must leave the default ports to another node on this machine. */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { CONFIG_FILE } from "../../api/paths.ts";
import { hasServiceUnit, locateService } from "../common/service.ts";

/** Whether the machine has the system service, and this is not its data directory. */
export function isBesideService(dataDirectory: string): boolean {
	return hasServiceUnit() && resolve(dataDirectory) !== locateService().dataDirectory;
}

/**
 * Whether the default health port belongs to the service or to the node in `~/.althing`. That node may be stopped, so
 * a port that is free now proves nothing.
 */
export function isSecondNode(dataDirectory: string): boolean {
	if (hasServiceUnit()) return isBesideService(dataDirectory);
	const own = join(homedir(), ".althing");
	return resolve(dataDirectory) !== own && existsSync(join(own, CONFIG_FILE));
}
