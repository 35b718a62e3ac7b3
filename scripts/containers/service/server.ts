/**
 * A server whose first process is a real systemd. It is a container with loopback only and with a user namespace, so it
 * can change nothing on this machine. It also cannot enforce `DeviceAllow`.
 */
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Podman } from "../podman.ts";
import { run } from "../programs.ts";
import { untilPasses } from "../trials.ts";
import { OPERATOR } from "./debian.ts";

/** This machine's ID of the container's root. */
const FIRST_ID = 1_000_000;
/** Waits until its control group is its own. Credentials reach a service only through shared mounts. */
const BOOT = `
until mount -t cgroup2 none /sys/fs/cgroup && test -w /sys/fs/cgroup; do umount /sys/fs/cgroup; sleep 1; done
mount --make-rshared /
exec /lib/systemd/systemd --unit=basic.target
`;

export class Server {
	readonly podman: Podman;
	readonly name: string;

	private constructor(podman: Podman, name: string) {
		this.podman = podman;
		this.name = name;
	}

	/** @param volumes as for Podman's `--volume`. Every user of this machine must be able to read them. */
	static async boot(
		podman: Podman,
		name: string,
		image: string,
		volumes: readonly string[],
	): Promise<Server> {
		await podman.run(
			...["--detach", `--name=${name}`, "--systemd=false", "--cgroupns=private"],
			...[`--uidmap=0:${FIRST_ID}:65536`, `--gidmap=0:${FIRST_ID}:65536`],
			...["--cap-add=SYS_ADMIN,SYS_PTRACE,NET_ADMIN,AUDIT_WRITE", "--tmpfs=/run"],
			...["--security-opt=unmask=ALL", "--security-opt=seccomp=unconfined"],
			...volumes.map((volume) => `--volume=${volume}`),
			...["--entrypoint=sh", image, "-c", BOOT],
		);
		await delegateControlGroup(await podman.call("inspect", "--format={{.State.Pid}}", name));
		const server = new Server(podman, name);
		await server.waitFor("sudo systemctl is-active basic.target");
		return server;
	}

	/** Kills the server. `Podman.close` removes it later, because removing it now would race with Podman's own clean-up. */
	async powerOff(): Promise<void> {
		await this.podman.call("stop", "--time=0", this.name);
	}

	/**
	 * Runs commands in the administrator's home folder, until one fails.
	 * @returns the standard output
	 * @throws Error with the commands and their output
	 */
	async run(commands: string): Promise<string> {
		const shell = ["bash", "-e", "-o", "pipefail", "-c", commands];
		return this.podman
			.call("exec", `--user=${OPERATOR}`, `--workdir=/home/${OPERATOR}`, this.name, ...shell)
			.catch(({ code, stdout, stderr }) => {
				throw new Error(`These commands ended with ${code}:\n${commands}\n${stdout}${stderr}`);
			});
	}

	/** Runs commands that must fail, and returns all their output. */
	runFailing(commands: string): Promise<string> {
		return this.run(`if (${commands}) 2>&1; then exit 1; fi`);
	}

	/** Runs `althing` with sudo, and parses its answer. */
	async ask(args: string) {
		return JSON.parse(await this.run(`sudo althing --json ${args}`));
	}

	/** Repeats a command until it succeeds. */
	waitFor(command: string): Promise<void> {
		return untilPasses(this.podman, this.name, () => this.run(command));
	}

	/** Returns a property of the node's unit, such as `ActiveState`. */
	show(property: string): Promise<string> {
		return this.run(`sudo systemctl show --value --property=${property} althing`);
	}
}

/** Gives the container's root the container's own control group. */
async function delegateControlGroup(pid: string): Promise<void> {
	const group = /^0::(.*libpod.*)$/m.exec(await readFile(`/proc/${pid}/cgroup`, "utf8"))?.[1];
	const mount = /^\S+ (\S+) cgroup2 /m.exec(await readFile("/proc/mounts", "utf8"))?.[1];
	assert.ok(group && mount, "systemd needs a control group of version 2");
	await run("chown", ["-R", `${FIRST_ID}:${FIRST_ID}`, join(mount, group)]);
}
