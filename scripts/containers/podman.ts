/** A podman whose images, containers and volumes are all in one folder, and which never pulls. */
import { join } from "node:path";
import { run } from "./programs.ts";

/** Podman's defaults are above the hard limits of many build machines. */
const LIMITS = ["--ulimit=nofile=8192:8192", "--ulimit=nproc=4096:4096"];

export class Podman {
	readonly #options: readonly string[];

	constructor(folder: string) {
		this.#options = [
			`--root=${join(folder, "storage")}`,
			`--runroot=${join(folder, "run")}`,
			`--tmpdir=${join(folder, "libpod")}`,
			// Kubernetes' usual runtime. crun does not support machines with both versions of cgroups.
			"--runtime=runc",
			"--cgroup-manager=cgroupfs",
			"--events-backend=none",
		];
	}

	call(...args: string[]): Promise<string> {
		return run("podman", [...this.#options, ...args]);
	}

	/** On the host's network, for npm's registry; in Docker's format, which keeps the health check. */
	build(...args: string[]): Promise<string> {
		return this.call(
			"build",
			"--pull-never",
			"--network=host",
			"--format=docker",
			"--layers=false",
			...LIMITS,
			...args,
		);
	}

	/** With loopback alone, and without the writable folders that podman adds to a read-only root and others do not. */
	run(...args: string[]): Promise<string> {
		return this.call(
			"run",
			"--pull=never",
			"--network=none",
			"--read-only-tmpfs=false",
			"--log-driver=k8s-file",
			...LIMITS,
			...args,
		);
	}

	/** Ends the containers of this folder, so that it can be deleted. */
	async close(): Promise<void> {
		await this.call("rm", "--all", "--force", "--time=0");
	}
}
