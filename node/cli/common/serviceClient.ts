/**
 * Root's client of the system service. The unit hides /home, /root and /tmp from the node, and its user cannot read
 * private files, so a file that root names there is copied to a folder that only root and the service can read.
 */
import { createHash } from "node:crypto";
import {
	closeSync,
	constants,
	createReadStream,
	existsSync,
	openSync,
	readFileSync,
	realpathSync,
	rmSync,
	statSync,
} from "node:fs";
import { chmod, chown, mkdir, readdir, stat } from "node:fs/promises";
import { basename, dirname, isAbsolute, join, resolve } from "node:path";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { asOwnerOfSync } from "../../lifecycle/directoryOwner.ts";
import { LOCK_FILE } from "../../lifecycle/instanceLock.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { IMAGE_TABLE } from "./imageTable.ts";
import type { Output } from "./output.ts";
import { writeWhole } from "./outputFiles.ts";
import { withCleanup } from "./scratchFolder.ts";
import { locateService, SERVICE_USER } from "./service.ts";
import { printable } from "./text.ts";

const MAX_COPY_BYTES = 1024 ** 3;

/** The parameters that name something for the node to read. `file` may hold them too. */
const PATH_KEYS = ["path", "folder", "standIn"];
/** These methods register the file as a dataset, so its copy must stay. */
const REGISTERING_METHODS = new Set(["data.add", "data.extend", "train.start", "job.file"]);

type Params = Readonly<Record<string, unknown>>;

export function withServiceAccess(client: RpcClient, out: Pick<Output, "alwaysNote">): RpcClient {
	const { copies } = locateService();
	const announced = new Set<string>();

	async function callWithCopy<Result>(
		method: string,
		path: string,
		call: (copy: string) => Promise<Result>,
	): Promise<Result> {
		const files = await listFilesToCopy(path);
		const isKept = REGISTERING_METHODS.has(method);
		const temporary = isKept ? [] : files.filter((file) => !existsSync(join(copies, file)));
		const remove = () => {
			for (const file of temporary) rmSync(join(copies, file), { force: true });
		};
		return withCleanup(remove, async () => {
			for (const file of files) await copyForService(file, join(copies, file));
			if (isKept && !announced.has(path))
				out.alwaysNote(
					printable(
						`The service cannot read ${path}, so it uses a copy, ${join(copies, path)}. Delete that too when you delete the records.`,
					),
				);
			if (isKept) announced.add(path);
			return call(join(copies, path));
		});
	}

	return {
		...client,
		async call(method, params, options) {
			const send = (sent: unknown) =>
				client.call(method, sent as typeof params, options).catch(explainStoppedService);
			const named = findNamedPath(params as Params);
			if (named === undefined || !isHiddenFromService(named.path)) return send(params);
			return callWithCopy(method, named.path, (copy) => send(named.replace(copy)));
		},
	};
}

function explainStoppedService(error: unknown): never {
	if (!hasCode(error, "rpc.not_running")) throw error;
	const message =
		"The service is not running. Start it with `sudo althing start`. Its log is in `journalctl -u althing`.";
	throw new AlthingError("rpc.not_running", message, error.facts, { cause: error });
}

function findNamedPath(params: Params): { path: string; replace(path: string): Params } | undefined {
	for (const key of PATH_KEYS) {
		const path = params[key];
		if (typeof path === "string" && isAbsolute(path))
			return { path: resolve(path), replace: (other) => ({ ...params, [key]: other }) };
	}
	const { file } = params;
	const inner = typeof file === "object" && file !== null ? findNamedPath(file as Params) : undefined;
	return inner && { path: inner.path, replace: (other) => ({ ...params, file: inner.replace(other) }) };
}

/** Whether the path exists, but the running node does not see it in its mount namespace, or may not read it. */
function isHiddenFromService(path: string): boolean {
	const { dataDirectory } = locateService();
	if (!existsSync(path)) return false;
	const root = openServiceRoot(dataDirectory);
	if (root === undefined) return false;

	const { dev, ino } = statSync(path);
	// The kernel would resolve an absolute link in this process's root, so its target is checked as well.
	const paths = [path, realpathSync(path)].map((one) => `/proc/self/fd/${root}${one}`);
	try {
		return asOwnerOfSync(dataDirectory, () =>
			paths.some((one) => {
				const found = statSync(one);
				if (found.dev !== dev || found.ino !== ino) return true;
				// access(2) would check the real user, who is still root.
				closeSync(openSync(one, constants.O_RDONLY | constants.O_NONBLOCK));
				return false;
			}),
		);
	} catch {
		return true;
	} finally {
		closeSync(root);
	}
}

/** Opens the root folder of the running node. Returns undefined if it is not running. */
function openServiceRoot(dataDirectory: string): number | undefined {
	const flags = constants.O_RDONLY | constants.O_DIRECTORY;
	try {
		const lock = asOwnerOfSync(dataDirectory, (own) => readFileSync(join(own, LOCK_FILE), "utf8"));
		return openSync(`/proc/${Number(JSON.parse(lock).pid)}/root`, flags);
	} catch (error) {
		// A container's root may not inspect other users' processes. File permissions can still be checked.
		return (error as NodeJS.ErrnoException).code === "EACCES" ? openSync("/", flags) : undefined;
	}
}

/**
 * Returns the file, and for a SAS table the catalogs beside it, which hold its labels.
 * @throws AlthingError `usage.hidden_from_service` for anything but a single file of at most {@link MAX_COPY_BYTES}
 */
async function listFilesToCopy(path: string): Promise<string[]> {
	const named = basename(path) === IMAGE_TABLE ? dirname(path) : path;
	const found = await stat(named);
	if (!found.isFile() || found.size > MAX_COPY_BYTES)
		throw new AlthingError(
			"usage.hidden_from_service",
			`The service cannot read ${named}, and only a single file of up to 1 GiB is copied for it. Move it to a folder such as /srv/althing, outside /home, /root and /tmp, and let the user ${SERVICE_USER} read it.`,
			{ path: named },
		);
	if (!/\.sas7bdat(?:\.\w+)?$/i.test(path)) return [path];
	const catalogs = (await readdir(dirname(path))).filter((name) => /\.sas7bcat$/i.test(name));
	return [path, ...catalogs.map((name) => join(dirname(path), name))];
}

/** Leaves an identical copy untouched, because a job may be reading it. */
async function copyForService(source: string, copy: string): Promise<void> {
	const { dataDirectory, copies } = locateService();
	const { gid } = await stat(dataDirectory);
	const grant = async (path: string, mode: number) => {
		await chown(path, 0, gid);
		await chmod(path, mode);
	};

	await mkdir(dirname(copy), { recursive: true, mode: 0o700 });
	for (let folder = dirname(copy); folder !== dirname(copies); folder = dirname(folder))
		await grant(folder, 0o750);
	const isCurrent = existsSync(copy) && (await hashFile(copy)) === (await hashFile(source));
	if (!isCurrent) await writeWhole(copy, createReadStream(source), 0o600);
	await grant(copy, 0o640);
}

async function hashFile(path: string): Promise<string> {
	const hash = createHash("sha256");
	for await (const chunk of createReadStream(path)) hash.update(chunk as Buffer);
	return hash.digest("hex");
}
