/** One organization on a machine of its own. Its node.yaml is what `althing init` wrote. */
import { writeFile } from "node:fs/promises";
import { stringify } from "yaml";
import { builtProgram } from "#scripts/builtPackage.ts";
import { numbers, VISITS, visits } from "../../node/data/deliveries/visits.ts";
import { Operator, PASSPHRASE } from "../firewall/operator.ts";
import { FleetNode } from "../fleet.ts";
import type { RoutedNetwork } from "../routedNetwork.ts";

export const DATASET = VISITS.name;
export const ROWS_PER_SITE = 100;

export class Site extends FleetNode {
	readonly operator: Operator;
	readonly address: string;
	readonly #earlierRuns: object[] = [];
	#peer = "";

	/** @param name the name of both the organization and its machine */
	constructor(network: RoutedNetwork, name: string) {
		const operator = new Operator(network, name);
		super(operator.path("data"), name, {
			program: builtProgram("althing.mjs"),
			launcher: network.launcherFor(name),
		});
		this.operator = operator;
		this.address = network.addressOf(name);
	}

	override get peer(): string {
		return this.#peer;
	}

	/** The events and log lines of all runs of the process. */
	get history(): object[] {
		return [...this.#earlierRuns, ...this.events, ...this.log];
	}

	override start(options: { preload?: string | undefined } = {}): Promise<void> {
		this.#earlierRuns.push(...this.events, ...this.log);
		return super.start(options);
	}

	/** Creates and starts the node. */
	async install(): Promise<void> {
		await writeFile(this.passphraseFile, `${PASSPHRASE}\n`, { mode: 0o600 });
		await this.operator.types(`althing init --organization ${this.organization}`);
		await this.start();
		this.#peer = (await this.call("node.status", {})).peer;
	}

	/** Registers the records that begin at this row. */
	async register(firstRow: number): Promise<void> {
		await writeFile(this.operator.path("schema.yaml"), stringify(VISITS));
		await writeFile(this.operator.path("visits.csv"), visits(numbers(firstRow, ROWS_PER_SITE)));
		await this.operator.types(`althing data add ${DATASET} visits.csv --schema schema.yaml`);
	}

	/** Returns how often the node has lost its link to another, since it started. */
	countLostLinks(other: Site): number {
		return this.eventsOf("peer.disconnected").filter(({ data }) => data.peer === other.peer).length;
	}

	hasCompleted(job: string): boolean {
		return this.eventsOf("job.state", job).some(({ data }) => data.state === "completed");
	}
}
