/** Does with podman what a kubelet does with the chart's pod: volumes, init containers, security context, probes. */
import { existsSync } from "node:fs";
import { chmod, mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Podman } from "./podman.ts";
import { run } from "./programs.ts";

type ProbeName = "startupProbe" | "livenessProbe" | "readinessProbe";
type Files = Readonly<Record<string, string>>;

interface Container {
	readonly image: string;
	readonly command?: string[];
	readonly args?: string[];
	readonly env?: { name: string; value: string }[];
	readonly volumeMounts: { name: string; mountPath: string; readOnly?: boolean }[];
	readonly securityContext: {
		allowPrivilegeEscalation: boolean;
		readOnlyRootFilesystem: boolean;
		capabilities: { drop: string[] };
	};
}

interface Probed extends Container, Record<ProbeName, { httpGet: { path: string; port: string } }> {
	readonly ports: { name: string; containerPort: number }[];
}

interface PodSpec {
	readonly terminationGracePeriodSeconds: number;
	readonly securityContext: { runAsUser: number; runAsGroup: number; fsGroup: number };
	readonly initContainers: Container[];
	readonly containers: [Probed];
	readonly volumes: {
		name: string;
		configMap?: { name: string };
		secret?: { secretName: string; defaultMode?: number };
	}[];
}

export class Pod {
	readonly name = "pod";
	readonly #podman: Podman;
	readonly #folder: string;
	readonly #spec: PodSpec;
	readonly #contents: Readonly<Record<string, Files>>;

	/** @param folder for its volumes @param contents of ConfigMaps and Secrets, by their names */
	constructor(podman: Podman, folder: string, spec: PodSpec, contents: Readonly<Record<string, Files>>) {
		this.#podman = podman;
		this.#folder = folder;
		this.#spec = spec;
		this.#contents = contents;
	}

	/** A new pod, on the volumes of the one before. */
	async create(): Promise<void> {
		const {
			initContainers,
			containers: [main],
		} = this.#spec;
		for (const { name } of main.volumeMounts) await this.#mount(name);
		for (const container of initContainers) await this.#podman.run("--rm", ...this.#argumentsOf(container));
		await this.#podman.run("--detach", "--replace", `--name=${this.name}`, ...this.#argumentsOf(main));
	}

	/** SIGTERM, and SIGKILL after the grace period. @returns the exit code */
	async terminate(): Promise<number> {
		await this.#podman.call("stop", `--time=${this.#spec.terminationGracePeriodSeconds}`, this.name);
		return Number(await this.#podman.call("wait", this.name));
	}

	/**
	 * 127.0.0.2 stands for the pod's address: a server on 127.0.0.1 does not answer there either.
	 * @returns the HTTP status
	 */
	async probe(probe: ProbeName): Promise<number> {
		const [main] = this.#spec.containers;
		const { path, port } = main[probe].httpGet;
		const request = {
			host: "127.0.0.2",
			port: main.ports.find(({ name }) => name === port)?.containerPort,
			path,
			headers: { host: "althing-0", connection: "close" },
		};
		const script = `http.get(${JSON.stringify(request)}, (answer) => console.log(answer.resume().statusCode))`;
		return Number(await this.#podman.call("exec", this.name, "node", "-e", script));
	}

	/** fsGroup is applied each time, as some storage drivers do whatever `fsGroupChangePolicy` says. */
	async #mount(name: string): Promise<void> {
		const path = join(this.#folder, name);
		const { configMap, secret } = this.#spec.volumes.find((volume) => volume.name === name) ?? {};
		const files = this.#contents[configMap?.name ?? secret?.secretName ?? ""];
		if (files === undefined) await mkdir(path, { recursive: true });
		else if (!existsSync(path)) await project(path, files, secret?.defaultMode ?? 0o644);
		await run("chgrp", ["-hR", `${this.#spec.securityContext.fsGroup}`, path]);
		await run("chmod", ["-R", files === undefined ? "ug+rwX" : "ug+rX", path]);
		await run("find", [path, "-type", "d", "-exec", "chmod", "g+s", "{}", "+"]);
	}

	#argumentsOf({ image, command, args = [], env = [], volumeMounts, securityContext }: Container): string[] {
		const { runAsUser, runAsGroup, fsGroup } = this.#spec.securityContext;
		return [
			`--user=${runAsUser}:${runAsGroup}`,
			`--group-add=${fsGroup}`,
			`--read-only=${securityContext.readOnlyRootFilesystem}`,
			...securityContext.capabilities.drop.map((name) => `--cap-drop=${name}`),
			...(securityContext.allowPrivilegeEscalation ? [] : ["--security-opt=no-new-privileges"]),
			...env.map(({ name, value }) => `--env=${name}=${value}`),
			...volumeMounts.map(
				({ name, mountPath, readOnly }) =>
					`--volume=${join(this.#folder, name)}:${mountPath}:${readOnly ? "ro" : "rw"}`,
			),
			...(command === undefined ? [] : [`--entrypoint=${JSON.stringify(command)}`]),
			image,
			...args,
		];
	}
}

/** Root's files behind two links each, which is how a kubelet can replace them all at once. */
async function project(path: string, files: Files, mode: number): Promise<void> {
	const version = "..version";
	await mkdir(join(path, version), { recursive: true });
	await symlink(version, join(path, "..data"));
	for (const [name, text] of Object.entries(files)) {
		await writeFile(join(path, version, name), text);
		await chmod(join(path, version, name), mode);
		await symlink(join("..data", name), join(path, name));
	}
}
