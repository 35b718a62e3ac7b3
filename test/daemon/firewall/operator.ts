/** An operator's shell on one machine of a network of namespaces. What is typed goes into a transcript. */
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "vitest";
import { parse, stringify } from "yaml";
import { createRpcClient, type RpcClient } from "#node/rpc/client.ts";
import { builtProgram } from "#scripts/builtPackage.ts";
import type { RoutedNetwork, Running } from "../routedNetwork.ts";

export const PASSPHRASE = "a passphrase for tests";

const REPORTS = join(import.meta.dirname, "../../../reports");
const transcript: string[] = [];

/** Puts the built `althing` on every machine's path. */
export async function installAlthing({ directory }: RoutedNetwork): Promise<void> {
	const script = `#!/bin/sh\nNODE_COMPILE_CACHE='${REPORTS}/compiled' exec '${process.execPath}' '${builtProgram("althing.mjs")}' "$@"\n`;
	await mkdir(join(directory, "bin"));
	await writeFile(join(directory, "bin/althing"), script, { mode: 0o755 });
}

/** Writes all commands and their output, and then the logs, to a file in reports/. */
export function saveTranscript(logs: readonly string[], file = "firewall.txt"): Promise<void> {
	return writeFile(join(REPORTS, file), [...transcript, ...logs].join(""));
}

export class Operator {
	readonly machine: string;
	readonly #network: RoutedNetwork;
	readonly #environment: Record<string, string>;

	constructor(network: RoutedNetwork, machine: string) {
		this.machine = machine;
		this.#network = network;
		this.#environment = { ALTHING_DATA_DIR: this.path("data"), ALTHING_PASSPHRASE: PASSPHRASE };
	}

	path(file: string): string {
		return join(this.#network.directory, this.machine, file);
	}

	export(variable: string, value: string): void {
		this.#environment[variable] = value;
		transcript.push(`${this.machine}$ export ${variable}=${value}\n`);
	}

	/** Sets keys in one section of node.yaml. */
	async configure(section: string, keys: object): Promise<void> {
		const config = parse(await readFile(this.path("data/node.yaml"), "utf8"));
		await writeFile(
			this.path("data/node.yaml"),
			stringify({ ...config, [section]: { ...config[section], ...keys } }),
		);
	}

	/** Runs a command, expects its exit code, and returns its output. */
	async types(command: string, expectedCode = 0): Promise<string> {
		const { code, stdout, stderr } = await this.#network.start(this.machine, command, this.#environment)
			.ended;
		transcript.push(`${this.machine}$ ${command}\n${stdout}${stderr}`);
		expect(code, `${command}\n${stdout}${stderr}`).toBe(expectedCode);
		return stdout + stderr;
	}

	/** Starts a command that keeps running, and resolves once it has printed `ready`. */
	async starts(command: string, ready: string): Promise<Running> {
		transcript.push(`${this.machine}$ ${command} &\n`);
		const running = this.#network.start(this.machine, `exec ${command}`, this.#environment);
		await running.untilPrinted(ready);
		return running;
	}

	/** Returns a client for the test's own checks. A Unix socket is reachable from any network namespace. */
	async client(): Promise<RpcClient> {
		const token = (await readFile(this.path("data/admin.token"), "utf8")).trim();
		return createRpcClient({ endpoint: { socketPath: this.path("data/rpc.sock") }, token });
	}
}
