/** Runs Podman with all images, containers and volumes in one folder. It never pulls an image. */
import { join } from "node:path";
import { run } from "./programs.ts";

/** Podman's defaults are above the hard limits of many build machines. */
const LIMITS = ["--ulimit=nofile=8192:8192", "--ulimit=nproc=4096:4096"];

/** The usual /dev/shm, but mounted inside the container. Podman mounts its own on this machine, and may fail to unmount it. */
const SHARED_MEMORY = "--tmpfs=/dev/shm:rw,nosuid,nodev,noexec,size=64m,mode=1777,notmpcopyup";

export class Podman {
	readonly #options: readonly string[];

	constructor(folder: string) {
		this.#options = [
			`--root=${join(folder, "storage")}`,
			`--runroot=${join(folder, "run")}`,
			`--tmpdir=${join(folder, "libpod")}`,
			// Otherwise Podman mounts its layers' folder on itself, and a late clean-up process may leave it mounted.
			"--storage-opt=overlay.skip_mount_home=true",
			// runc is the usual Kubernetes runtime. crun does not support machines with both cgroup versions.
			"--runtime=runc",
			"--cgroup-manager=cgroupfs",
			"--events-backend=none",
		];
	}

	call(...args: string[]): Promise<string> {
		return run("podman", [...this.#options, ...args]);
	}

	/**
	 * Builds on the host's network, to reach npm's registry, and in Docker's format, which keeps the health
	 * check.
	 */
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

	/**
	 * Runs a container with loopback only, and without the writable folders that only Podman adds to a
	 * read-only root.
	 */
	run(...args: string[]): Promise<string> {
		return this.call(
			"run",
			"--pull=never",
			"--network=none",
			"--read-only-tmpfs=false",
			"--log-driver=k8s-file",
			SHARED_MEMORY,
			...LIMITS,
			...args,
		);
	}

	/** Removes all containers, so that the folder can be deleted. */
	async close(): Promise<void> {
		// Removing a running container races with the clean-up process that unmounts its files.
		await this.call("stop", "--all", "--time=0");
		await this.call("rm", "--all", "--force", "--time=0");
	}
}
