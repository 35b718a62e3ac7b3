/**
 * A sandboxed DuckDB instance, called the engine in this folder. It can read only one dataset's paths, loads
 * only extensions that the operator installed, writes nothing, and has its configuration locked, but for its memory limit. It runs only
 * the statements built in node/data, never text from a job or a peer, so the sandbox is defense in depth.
 */
import { type DuckDBConnection, DuckDBInstance } from "@duckdb/node-api";
import { isOnS3 } from "../s3/endpoint.ts";
import { computeLimitMiB, type EngineLimits } from "./engineMemory.ts";
import { sqlList } from "./sql.ts";

export type { EngineLimits };

export interface LockedEngine {
	readonly connection: DuckDBConnection;
	readonly limits: EngineLimits;
	/** Raises the memory limit by what a table of this many columns reserves. */
	allowColumns(columns: number): Promise<void>;
	close(): void;
}

/**
 * @param paths the only paths that may be read
 * @param options.beforeLock statements that the sandbox would forbid, such as loading an installed extension
 */
export async function openLockedEngine(
	paths: readonly string[],
	limits: EngineLimits,
	options: { readonly extensionDirectory?: string; readonly beforeLock?: readonly string[] } = {},
): Promise<LockedEngine & { connect(): Promise<DuckDBConnection> }> {
	let limitMiB = computeLimitMiB(limits);
	const instance = await DuckDBInstance.create(":memory:", {
		threads: String(limits.threads),
		memory_limit: `${limitMiB}MiB`,
		temp_directory: "",
		// A pass reads every byte once, so caching the file is useless.
		enable_external_file_cache: "false",
		autoinstall_known_extensions: "false",
		autoload_known_extensions: "false",
		allow_community_extensions: "false",
		allow_persistent_secrets: "false",
		...(options.extensionDirectory === undefined ? {} : { extension_directory: options.extensionDirectory }),
	});
	try {
		const connection = await instance.connect();
		for (const statement of options.beforeLock ?? []) await connection.run(statement);
		await connection.run(`SET allowed_paths = ${sqlList(paths)}`);
		await connection.run("SET enable_external_access = false");
		await connection.run("SET allowed_configs = ['memory_limit']");
		await connection.run("SET lock_configuration = true");
		return {
			connection,
			limits,
			async allowColumns(columns) {
				const neededMiB = computeLimitMiB(limits, columns);
				if (neededMiB <= limitMiB) return;
				await connection.run(`SET memory_limit = '${neededMiB}MiB'`);
				limitMiB = neededMiB;
			},
			connect: () => instance.connect(),
			close: () => {
				connection.closeSync();
				instance.closeSync();
			},
		};
	} catch (error) {
		instance.closeSync();
		throw error;
	}
}

/** One engine for the files of a folder. Starting an engine takes longer than reading a small file. */
export class SharedEngine {
	readonly #paths: ReadonlySet<string>;
	readonly #limits: EngineLimits;
	#engine: ReturnType<typeof openLockedEngine> | undefined;

	constructor(files: readonly { readonly path: string }[], limits: EngineLimits) {
		this.#paths = new Set(files.map(({ path }) => path).filter((path) => !isOnS3(path)));
		this.#limits = limits;
	}

	/** Opens a connection for a listed local file. Any other, such as a temporary copy, gets its own engine. */
	async open(path: string): Promise<LockedEngine> {
		if (!this.#paths.has(path)) return openLockedEngine([path], this.#limits);
		this.#engine ??= openLockedEngine([...this.#paths], this.#limits);
		const { connect, limits, allowColumns } = await this.#engine;
		const connection = await connect();
		return { connection, limits, allowColumns, close: () => connection.closeSync() };
	}

	/** Asks about several listed files at once. After any failure it returns undefined, so that each is asked alone. */
	async tryWith<T>(
		files: readonly { readonly path: string }[],
		ask: (engine: LockedEngine, paths: readonly string[]) => Promise<T>,
	): Promise<T | undefined> {
		const paths = files.map(({ path }) => path);
		const engine = await this.open(paths[0]!);
		return ask(engine, paths)
			.catch(() => undefined)
			.finally(engine.close);
	}

	async close(): Promise<void> {
		const engine = this.#engine;
		this.#engine = undefined;
		(await engine?.catch(() => undefined))?.close();
	}
}
