/** A Slurm cluster on machines of a {@link RoutedNetwork}. The first machine is also the controller. */
import { randomBytes } from "node:crypto";
import { appendFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { RoutedNetwork } from "../routedNetwork.ts";

export const SLURM_PROGRAMS = ["munged", "sbatch", "slurmctld", "slurmd"];

export class Slurm {
	readonly #network: RoutedNetwork;
	readonly #machines: readonly string[];
	readonly #folder: string;
	readonly #environment: Record<string, string>;

	/** @param environment that of its commands, which batch jobs inherit */
	constructor(network: RoutedNetwork, machines: readonly string[], environment: Record<string, string>) {
		this.#network = network;
		this.#machines = machines;
		this.#folder = join(network.directory, machines[0]!);
		this.#environment = { ...environment, HOME: this.#folder, SLURM_CONF: this.locate("slurm.conf") };
	}

	/** Returns a path in the folder where commands run, which all machines share. */
	locate(name: string): string {
		return join(this.#folder, name);
	}

	/** Starts the daemons. They end with the network. */
	async start(): Promise<void> {
		const hosts = this.#machines.map((machine) => `${this.#network.addressOf(machine)} ${machine}\n`);
		for (const machine of this.#machines)
			await appendFile(join(this.#network.directory, machine, ".hosts"), hosts.join(""));
		await writeFile(this.locate("munge.key"), randomBytes(128), { mode: 0o600 });
		await writeFile(this.locate("slurm.conf"), this.#describeCluster());

		const controller = this.#machines[0]!;
		const files = "--socket=munge.socket --key-file=munge.key --pid-file=munge.pid --seed-file=munge.seed";
		await this.#startDaemon(controller, `munged --foreground --force ${files}`, "work thread");
		await this.#startDaemon(controller, "slurmctld -D", "Running as primary controller");
		await Promise.all(
			this.#machines.map((machine) => this.#startDaemon(machine, "slurmd -D", "slurmd started")),
		);
	}

	/** Runs a command on the controller, and returns its output. @throws if it fails */
	async run(command: string): Promise<string> {
		const { code, stdout, stderr } = await this.#network.start(this.#machines[0]!, command, this.#environment)
			.ended;
		if (code !== 0) throw new Error(`${command} ended with ${code}: ${stderr}`);
		return stdout.trim();
	}

	/** Slurm detaches the processes of jobs, so only a PID namespace ends them all. */
	#startDaemon(machine: string, command: string, readyText: string): Promise<void> {
		const isolated = "exec unshare --pid --fork --kill-child --mount-proc --uts";
		// The shell stays, to reap the processes that Slurm orphans.
		const script = `${isolated} sh -c 'hostname ${machine} && ${command}; exit'`;
		return this.#network.start(machine, script, this.#environment).untilPrinted(readyText);
	}

	#describeCluster(): string {
		return `ClusterName=test
SlurmctldHost=${this.#machines[0]}
SlurmUser=root
AuthType=auth/munge
# A requeued job waits until its credential has expired.
AuthInfo=socket=${this.locate("munge.socket")},cred_expire=10
StateSaveLocation=${this.locate("state")}
SlurmdSpoolDir=${this.locate("spool-%n")}
SlurmctldPidFile=${this.locate("slurmctld.pid")}
SlurmdPidFile=${this.locate("slurmd-%n.pid")}
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MpiDefault=none
MailProg=/bin/true
KillWait=5
SchedulerParameters=sched_interval=1,batch_sched_delay=0
SlurmdParameters=config_overrides
NodeName=${this.#machines.join()} CPUs=1
PartitionName=gpus Nodes=ALL Default=YES State=UP
`;
	}
}
