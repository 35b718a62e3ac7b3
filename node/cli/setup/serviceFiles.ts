/** Writes what the system service needs outside its data directory. Each function returns whether it changed anything. */

import { existsSync } from "node:fs";
import { chmod, chown, mkdir, readdir, readFile, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { misuse } from "../../api/misuse.ts";
import { locateShipped } from "../../installation.ts";
import { LOST_AND_FOUND } from "../../lifecycle/dataDirectory.ts";
import { parseNoProxy } from "../../outbound/noProxy.ts";
import { WebProxy } from "../../outbound/proxy.ts";
import { writePrivate } from "../common/outputFiles.ts";
import { locateService, SERVICE_USER } from "../common/service.ts";
import { createCopiesFolder } from "../common/serviceCopies.ts";
import { runSystemCommand } from "../operations/systemd.ts";

/** These characters would need quoting in an environment file. */
const SPECIAL_CHARACTERS = /[\s\p{Cc}"'`\\]/u;

/** Returns the URL. @throws AlthingError `config.bad_proxy` or `usage.invalid`, which never quote it */
export function checkProxyUrl(url: string): string {
	if (url === "" || SPECIAL_CHARACTERS.test(url))
		throw misuse(
			"The proxy must be one URL, such as http://USER:PASSWORD@HOST:PORT. Percent-encode spaces, quotes and backslashes in the login.",
		);
	WebProxy.of({ HTTPS_PROXY: url });
	return url;
}

/** Returns the list without spaces. @throws AlthingError `usage.invalid` */
export function checkProxyExceptions(list: string): string {
	const entries = list.split(/[\s,;]+/).filter(Boolean);
	if (parseNoProxy(list).unknownEntries.length === 0 && !SPECIAL_CHARACTERS.test(entries.join()))
		return entries.join();
	throw misuse(
		"--proxy-exceptions takes host names, IP addresses and ranges, such as .example.org,10.0.0.0/8.",
	);
}

/** @throws AlthingError `node.system_command_failed` if the user is missing, `lifecycle.data_directory` */
export async function requireServiceOwner(): Promise<void> {
	const { dataDirectory } = locateService();
	const found = await stat(dataDirectory).catch(() => undefined);
	if (found !== undefined && found.uid !== 0) return;

	await runSystemCommand("id", SERVICE_USER);
	if (found === undefined || (await readdir(dataDirectory)).every((name) => name === LOST_AND_FOUND)) return;
	throw new AlthingError(
		"lifecycle.data_directory",
		`${dataDirectory} belongs to root. Run \`chown -R ${SERVICE_USER}: ${dataDirectory}\`, and then this command again.`,
		{ directory: dataDirectory },
	);
}

/** The package creates the directory, but a unit that was installed by hand may lack it. */
export async function createServiceDirectory(): Promise<void> {
	const { dataDirectory } = locateService();
	await mkdir(dataDirectory, { recursive: true, mode: 0o700 });
	if ((await stat(dataDirectory)).uid === 0)
		await runSystemCommand("chown", `${SERVICE_USER}:`, dataDirectory);
	await createCopiesFolder();
}

/** Sets variables in the service's environment file, and keeps its other lines. */
export async function installEnvironment(variables: Readonly<Record<string, string>>): Promise<boolean> {
	const { environment } = locateService();
	const text = existsSync(environment) ? await readFile(environment, "utf8") : "";
	let lines = text === "" ? [] : text.replace(/\n$/, "").split("\n");
	let isChanged = false;
	for (const [name, value] of Object.entries(variables)) {
		// The lowercase spelling would take precedence.
		const setsIt = (line: string) => new RegExp(`^\\s*${name}\\s*=`, "i").test(line);
		if (lines.filter(setsIt).join("\n") === `${name}=${value}`) continue;
		lines = [...lines.filter((line) => !setsIt(line)), `${name}=${value}`];
		isChanged = true;
	}
	return isChanged && installFile(environment, Buffer.from(`${lines.join("\n")}\n`), 0o600);
}

export async function installCertificate(files: { certificate: string; key: string }): Promise<boolean> {
	const { certificate, key, dataDirectory } = locateService();
	const { gid } = await stat(dataDirectory);
	const hasNewKey = await installFile(key, await readFile(files.key), 0o640, gid);
	return (await installFile(certificate, await readFile(files.certificate), 0o644)) || hasNewKey;
}

/** Lets the service listen on a port below 1024. An existing drop-in stays, because the operator may have edited it. */
export async function installLowPortDropIn(): Promise<boolean> {
	const { lowPortDropIn } = locateService();
	if (existsSync(lowPortDropIn)) return false;
	return installFile(lowPortDropIn, await readFile(locateShipped("configs/althing-443.conf")), 0o644);
}

async function installFile(path: string, content: Buffer, mode: number, gid = 0): Promise<boolean> {
	const isCurrent = existsSync(path) && content.equals(await readFile(path));
	if (!isCurrent) {
		await mkdir(dirname(path), { recursive: true });
		await writePrivate(path, content);
	}
	const found = await stat(path);
	if (found.gid === gid && (found.mode & 0o777) === mode) return !isCurrent;
	await chown(path, 0, gid);
	await chmod(path, mode);
	return true;
}
