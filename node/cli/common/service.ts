/** Where a package installs the system service, and when a command addresses it. */

import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { CONFIG_FILE } from "../../api/paths.ts";
import { locateServiceFolders, resolveSystemPath } from "../../lifecycle/serviceCopies.ts";

export const SERVICE_USER = "althing";
export const SERVICE_UNIT = "althing.service";

const UNIT_FOLDERS = ["etc/systemd/system", "usr/lib/systemd/system", "lib/systemd/system"];

export function locateService() {
	return {
		...locateServiceFolders(),
		passphrase: resolveSystemPath("etc/althing/passphrase"),
		environment: resolveSystemPath("etc/althing/environment"),
		certificate: resolveSystemPath("etc/althing/tls/fullchain.pem"),
		key: resolveSystemPath("etc/althing/tls/privkey.pem"),
		lowPortDropIn: resolveSystemPath(`etc/systemd/system/${SERVICE_UNIT}.d/443.conf`),
	};
}

export function isRoot(): boolean {
	return process.geteuid?.() === 0;
}

/** Whether systemd is running and has the node's unit. */
export function hasServiceUnit(): boolean {
	return (
		existsSync(resolveSystemPath("run/systemd/system")) &&
		UNIT_FOLDERS.some((folder) => existsSync(resolveSystemPath(join(folder, SERVICE_UNIT))))
	);
}

/** Whether this process is root's, and the data directory is that of the installed service. */
export function controlsService(dataDirectory: string): boolean {
	return isRoot() && dataDirectory === locateService().dataDirectory && hasServiceUnit();
}

/** Returns `~/.althing`. Only root, and only if it has no such directory, gets the service's node instead. */
export function findDefaultDataDirectory(): string {
	const own = join(homedir(), ".althing");
	const { dataDirectory } = locateService();
	const usesService =
		controlsService(dataDirectory) && !existsSync(own) && existsSync(join(dataDirectory, CONFIG_FILE));
	return usesService ? dataDirectory : own;
}

export const HOW_TO_USE_SERVICE =
	"This machine's node is a system service. Run the command with sudo, or ask an administrator to set `rpc.http` in node.yaml and to create a token for you. Then pass --url and --token-file.";

/** Returns advice for a user who has no node in this directory, if the machine has the service. */
export function suggestService(dataDirectory: string): string | undefined {
	const service = locateService();
	const isUsual = [service.dataDirectory, join(homedir(), ".althing")].includes(dataDirectory);
	if (!isUsual || !hasServiceUnit() || existsSync(join(dataDirectory, CONFIG_FILE))) return undefined;
	if (isRoot() || !existsSync(service.passphrase))
		return "To set up this machine's node as a system service, run `sudo althing setup`.";
	return HOW_TO_USE_SERVICE;
}
