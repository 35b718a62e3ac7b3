/**
 * Emulates a kubelet with Podman for the chart's pod: volumes, init containers, security context and probes.
 */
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
		procMount?: string;
	};
}

interface Probed extends Container, Record<ProbeName, { httpGet: { path: string; port: string } }> {
	readonly ports: { name: string; containerPort: number }[];
}

interface PodSpec {
	readonly terminationGracePeriodSeconds: number;
	readonly securityContext: {
		runAsUser: number;
		runAsGroup: number;
		fsGroup: number;
		seccompProfile: { localhostProfile?: string };
	};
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

	/**
	 * @param folder where the volumes are stored, and in `seccomp` the machine's profiles
	 * @param contents the files of ConfigMaps and Secrets, by name
	 */
	constructor(podman: Podman, folder: string, spec: PodSpec, contents: Readonly<Record<string, Files>>) {
		this.#podman = podman;
		this.#folder = folder;
		this.#spec = spec;
		this.#contents = contents;
	}

	/** Creates a new pod that reuses the previous pod's volumes. */
	async create(): Promise<void> {
		const {
			initContainers,
			containers: [main],
		} = this.#spec;
		for (const { name } of main.volumeMounts) await this.#mount(name);
		for (const container of initContainers) await this.#podman.run("--rm", ...this.#argumentsOf(container));
		await this.#podman.run("--detach", "--replace", `--name=${this.name}`, ...this.#argumentsOf(main));
	}

	/**
	 * Sends SIGTERM, then SIGKILL after the grace period.
	 * @returns the exit code
	 */
	async terminate(): Promise<number> {
		await this.#podman.call("stop", `--time=${this.#spec.terminationGracePeriodSeconds}`, this.name);
		return Number(await this.#podman.call("wait", this.name));
	}

	/**
	 * Runs a probe against 127.0.0.2. Like a pod's address, it does not reach a server bound to 127.0.0.1.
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

	/** Applies fsGroup on every mount, as some storage drivers do regardless of `fsGroupChangePolicy`. */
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
		const { runAsUser, runAsGroup, fsGroup, seccompProfile } = this.#spec.securityContext;
		const profile = seccompProfile.localhostProfile;
		return [
			`--user=${runAsUser}:${runAsGroup}`,
			`--group-add=${fsGroup}`,
			`--read-only=${securityContext.readOnlyRootFilesystem}`,
			...securityContext.capabilities.drop.map((name) => `--cap-drop=${name}`),
			...(securityContext.allowPrivilegeEscalation ? [] : ["--security-opt=no-new-privileges"]),
			...(securityContext.procMount === "Unmasked" ? ["--security-opt=unmask=ALL"] : []),
			...(profile === undefined ? [] : [`--security-opt=seccomp=${join(this.#folder, "seccomp", profile)}`]),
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

/**
 * Writes root-owned files behind two symlinks each, the layout that lets a kubelet replace them atomically.
 */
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
