/** Explains why a node under systemd cannot find a file that its operator can see. */
import { existsSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import { quoteForShell } from "../../src/shell.ts";

/** A folder that the unit lets the node read. */
const VISIBLE_FOLDER = "/srv/althing";
/** The roots of the mounts that `ProtectHome=yes` and `PrivateTmp=yes` place over a folder. */
const COVERS = /\/systemd\/inaccessible\/dir$|\/systemd-private-[^/]+\/tmp$/;

/**
 * Returns the folders that systemd hides from a process.
 * @param mountInfo the process's mounts, in the format of proc_pid_mountinfo(5)
 */
export function listHiddenFolders(mountInfo: string): string[] {
	return mountInfo.split("\n").flatMap((line) => {
		const [, , , root = "", mountPoint = ""] = line.split(" ");
		return COVERS.test(root) ? [mountPoint] : [];
	});
}

function readOwnMounts(): string {
	try {
		return readFileSync("/proc/self/mountinfo", "utf8");
	} catch {
		return "";
	}
}

/**
 * Returns the cause and the remedy, as sentences, if systemd hides this absolute path from this process.
 * @param hiddenFolders as from {@link listHiddenFolders}
 */
export function explainHiddenPath(
	path: string,
	hiddenFolders = listHiddenFolders(readOwnMounts()),
): string | undefined {
	const folder = hiddenFolders.find((hidden) => `${path}/`.startsWith(`${hidden}/`));
	// A drop-in with BindReadOnlyPaths can reveal a part of a hidden folder.
	if (folder === undefined || existsSync(path)) return undefined;

	const copy = quoteForShell(`${VISIBLE_FOLDER}/${basename(path)}`);
	const commands = [
		`sudo mkdir -p -m 755 ${VISIBLE_FOLDER}`,
		`sudo cp -riLT ${quoteForShell(path)} ${copy}`,
		`sudo chown -R althing: ${copy}`,
		`sudo chmod -R go= ${copy}`,
	];
	return `The node's systemd unit hides ${folder} from it. Make a copy that the node can read with \`${commands.join(" && ")}\`, and use ${copy} instead.`;
}
