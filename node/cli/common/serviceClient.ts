/**
 * Root's client of the system service. The unit hides /home, /root and /tmp from the node, and its user cannot read
 * private files, so a file that root names there is copied to a folder that only root and the service can read.
 */

import { closeSync, constants, existsSync, openSync, readFileSync, realpathSync, statSync } from "node:fs";
import { isAbsolute, join, resolve } from "node:path";
import { AlthingError, hasCode } from "#crypto/error.ts";
import type { TrainChoices } from "../../api/jobs/trainings.ts";
import { asOwnerOfSync } from "../../lifecycle/directoryOwner.ts";
import { LOCK_FILE } from "../../lifecycle/instanceLock.ts";
import {
	isEmptied,
	listCopies,
	listHeldCopies,
	listWithCatalogs,
	selectCopies,
} from "../../lifecycle/serviceCopies.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { Output } from "./output.ts";
import { isRoot, locateService } from "./service.ts";
import {
	checkOriginal,
	deleteCopies,
	locateCopy,
	locateOriginal,
	releaseCopies,
	updateCopies,
} from "./serviceCopies.ts";
import { printable } from "./text.ts";

/** The parameters that name something for the node to read. `file` may hold them too. */
const PATH_KEYS = ["path", "folder", "standIn"];
/** These methods may register the file as a dataset, so the user is told of its copy. */
const REGISTERING_METHODS = new Set([
	"data.add",
	"data.extend",
	"job.file",
	"model.proposeValidation",
	"train.propose",
	"train.start",
]);

type Params = Readonly<Record<string, unknown>>;

/** The copies that one command makes, updates and deletes. */
export class ServiceAccess {
	readonly #out: Pick<Output, "alwaysNote">;
	readonly #announced = new Set<string>();
	/** The copies that this command has made only for the node to read. Their deletion needs no note. */
	readonly #temporary = new Set<string>();
	/** A path that the node has chosen is never copied, because the node could name any of root's files. */
	readonly #namedByNode = new Set<string>();
	/** The copies of a dataset that this command has removed. */
	#released: readonly string[] = [];
	#client: RpcClient | undefined;

	constructor(out: Pick<Output, "alwaysNote">) {
		this.#out = out;
	}

	/** Returns a client that copies the files that the node cannot read. The first call warns of outdated copies. */
	async wrap(client: RpcClient): Promise<RpcClient> {
		const isFirst = this.#client === undefined;
		this.#client = client;
		if (isFirst) await this.#warnOfOutdatedCopies();

		const call = async (...[method, given, options]: Parameters<RpcClient["call"]>): Promise<unknown> => {
			const params = given as Params;
			const send = (sent: Params) => client.call(method, sent as never, options).catch(explainStoppedService);
			if (method === "train.choices")
				return this.#prepareRetraining(() => send(params) as Promise<TrainChoices>);
			if (method === "data.remove")
				this.#released = (await this.#listUsedCopies())?.get(String(params.name)) ?? [];

			const named = findNamedPath(params);
			if (named === undefined || this.#namedByNode.has(named.path) || !isHiddenFromService(named.path))
				return send(params);
			return this.#callWithCopy(method, named.path, (copy) => send(named.replace(copy)));
		};
		return { ...client, call: call as RpcClient["call"] };
	}

	/** Deletes each copy that no dataset uses, also if an earlier command, the dashboard or the node has left it. */
	async deleteUnusedCopies(): Promise<void> {
		// A command that runs the node itself has given up root's rights.
		if (!isRoot()) return;
		releaseCopies();
		const copies = listCopies();
		if (copies.length === 0) return;
		// Another command may register its copy and end while the node's answer is on its way.
		const held = listHeldCopies();
		const used = await this.#listUsedCopies();
		if (used === undefined) return;

		const kept = new Set([...held, ...[...used.values()].flat()]);
		for (const copy of deleteCopies(copies.filter((one) => !kept.has(one))))
			if (!this.#temporary.has(copy))
				this.#note(`Deleted the service's copy of ${locateOriginal(copy)}, which no dataset uses.`);
		for (const [dataset, paths] of used)
			for (const copy of paths.filter((one) => this.#released.includes(one)))
				this.#note(`The copy ${copy} stays, because dataset ${dataset} uses it.`);
	}

	/** Returns the copies by dataset, or undefined if the node is stopped or does not tell this caller. */
	async #listUsedCopies(): Promise<Map<string, string[]> | undefined> {
		const answer = await this.#client?.call("data.paths", {}).catch(() => undefined);
		const copies = listCopies();
		return answer && new Map(answer.datasets.map(({ name, paths }) => [name, selectCopies(copies, paths)]));
	}

	async #warnOfOutdatedCopies(): Promise<void> {
		for (const copy of listCopies().filter((one) => !isEmptied(one))) {
			const [state, original] = [await checkOriginal(copy), locateOriginal(copy)];
			if (state === "changed")
				this.#note(
					`warning: ${original} has changed. The service keeps a copy of the earlier records until you pass the file to a command again, train again, or remove its dataset.`,
				);
			if (state === "missing" && !copy.endsWith(".part"))
				this.#note(
					`warning: ${original} no longer exists, but the service has a copy, ${copy}. Removing its dataset deletes the copy.`,
				);
		}
	}

	/** `althing train --again` takes a dataset's new records from its files, so their copies must be current. */
	async #prepareRetraining(askChoices: () => Promise<TrainChoices>): Promise<TrainChoices> {
		let answer = await askChoices();
		const changed: string[] = [];
		for (const copy of (await this.#listUsedCopies())?.get(answer.choices.data) ?? [])
			if ((await checkOriginal(copy)) === "changed") changed.push(locateOriginal(copy));
		for (const original of changed) {
			await updateCopies(original);
			this.#note(`Updated the service's copy of ${original}.`);
		}
		if (changed.length > 0) answer = await askChoices();
		if (answer.grownFile !== undefined) this.#namedByNode.add(resolve(answer.grownFile));
		return answer;
	}

	/** Leaves the copy to {@link deleteUnusedCopies}, because another command may register it during the call. */
	async #callWithCopy(
		method: string,
		path: string,
		call: (copy: string) => Promise<unknown>,
	): Promise<unknown> {
		const isKept = REGISTERING_METHODS.has(method);
		for (const copy of listWithCatalogs(path).map(locateCopy))
			if (isKept) this.#temporary.delete(copy);
			else if (!existsSync(copy)) this.#temporary.add(copy);

		await updateCopies(path);
		if (isKept && !this.#announced.has(path))
			this.#note(
				`The service cannot read ${path}, so it uses a copy, ${locateCopy(path)}. Removing or erasing the dataset deletes the copy.`,
			);
		if (isKept) this.#announced.add(path);
		return call(locateCopy(path));
	}

	#note(text: string): void {
		this.#out.alwaysNote(printable(text));
	}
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
