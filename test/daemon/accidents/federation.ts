/** A federation with the default preset, whose members train a large model. */
import { expect } from "vitest";
import { MIN_SCATTERED_LENGTH } from "#crypto/aggregation/fastSums.ts";
import { eventually } from "../../eventually.ts";
import { installAlthing, saveTranscript } from "../firewall/operator.ts";
import { RoutedNetwork } from "../routedNetwork.ts";
import { Gateway } from "./gateway.ts";
import { DATASET, ROWS_PER_SITE, Site } from "./site.ts";

export const EPSILON = 1;
export const PAUSE_MS = 120_000;
/** Only a job that hangs takes this long. */
export const JOB_LIMIT_MS = 200_000;
export const TEST_LIMIT_MS = PAUSE_MS + 2 * JOB_LIMIT_MS;

export class Federation {
	readonly gateway: Gateway;
	readonly #network: RoutedNetwork;
	sites: readonly Site[] = [];
	readonly #names: readonly string[];

	constructor(names: readonly string[]) {
		this.#names = names;
		this.#network = new RoutedNetwork(names);
		this.gateway = new Gateway(this.#network);
	}

	/** From this length on, each member sums more than one slice of a vector (FAST-13). */
	get pipelinedLength(): number {
		return (this.sites.length * MIN_SCATTERED_LENGTH) / 2 + 1;
	}

	/** Follows docs/tutorials/three-organizations.md. */
	async found(): Promise<void> {
		await this.#network.wire();
		await installAlthing(this.#network);
		this.sites = this.#names.map((name) => new Site(this.#network, name));
		await this.everyone((site) => site.install());

		const [founder, ...others] = this.sites as [Site, ...Site[]];
		await founder.operator.types("althing federation create accidents --preset private-training");
		for (const site of others) {
			const { ticket } = await founder.call("federation.invite", { organization: site.organization });
			await site.call("federation.join", { ticket });
		}
		await founder.operator.types(`althing federation approve ${this.#names.slice(1).join(" ")} --wait 60`);
		await this.untilLinked();

		const { charterHash } = await founder.call("federation.show", {});
		await Promise.all(others.map((site) => site.call("federation.confirm", { charterHash })));
		await this.everyone((site, index) => site.register(index * ROWS_PER_SITE));
	}

	everyone<Result>(act: (site: Site, index: number) => Promise<Result>): Promise<Result[]> {
		return Promise.all(this.sites.map(act));
	}

	/** Resolves when every member has a direct link to every other. */
	async untilLinked(): Promise<void> {
		await this.everyone((site) =>
			eventually(async () => {
				const { peers } = await site.call("peer.list", {});
				const linked = peers.filter((peer) => peer.member && peer.connected && peer.via === undefined);
				expect(linked, `the links of ${site.organization}`).toHaveLength(this.sites.length - 1);
			}),
		);
	}

	/** Submits a job that sets no key of `aggregation`, has the other members approve it, and returns its id. */
	async submit(submitter: Site, name: string, rounds = 4): Promise<string> {
		const width = Math.ceil(Math.sqrt(this.pipelinedLength));
		const spec = {
			name,
			technique: "federated_learning",
			data: { set: DATASET },
			model: { kind: "multilayer_perceptron", hidden: [width, width] },
			training: { algorithm: "fedsgd", rounds, serverLearningRate: 0.1, expectedBatch: 30 },
			privacy: {
				mechanism: "distributed_gaussian",
				epsilon: EPSILON,
				delta: 1e-6,
				samplingRate: 0.1,
				clippingNorm: 1,
			},
		};
		const { id: job } = await submitter.call("job.submit", { spec });

		await this.everyone(async (site) => {
			if (site === submitter) return;
			await site.untilEvent("job.approval_wanted", (event) => event.job === job);
			await site.call("job.approve", { job });
		});
		return job;
	}

	/**
	 * Waits until the job's second round begins. That is its first fast session, and so the first in slices.
	 * @returns the members, with the round's coordinator first
	 */
	async untilSlicedRound(job: string): Promise<[Site, Site, Site, ...Site[]]> {
		const [event] = await this.everyone((site) =>
			site.untilEvent("job.coordinator", (event) => event.job === job && event.data.round === 1),
		);
		const coordinator = this.sites.find(({ peer }) => peer === event?.data.coordinator)!;
		const [second, third, ...rest] = this.sites.filter((site) => site !== coordinator);
		return [coordinator, second!, third!, ...rest];
	}

	/** Stops one site's slices on their way to another, and returns the round that they belong to. */
	async interruptSlices(job: string, from: Site, to: Site): Promise<number> {
		await this.gateway.interruptTransfer(from, to);

		// A full session, which has no slices, would have begun with the exchange of keys.
		const stages = from.eventsOf("job.stage", job).map(({ data }) => data);
		const round = Number(stages.at(-1)?.round);
		expect(stages.find((stage) => stage.round === round)).toMatchObject({ attempt: 0, stage: "input" });
		return round;
	}

	/** Undoes the last test's accident. Nodes remember broken links, and would relay them sooner in the next test. */
	async recover(): Promise<void> {
		await this.gateway.repair();
		if (this.sites.some((site) => site.eventsOf("peer.disconnected").length > 0)) await this.restart();
	}

	/** @param preloads the modules that some sites load first */
	async restart(preloads: ReadonlyMap<Site, string> = new Map()): Promise<void> {
		await this.everyone((site) => site.stop());
		await this.everyone((site) => site.start({ preload: preloads.get(site) }));
		await this.untilLinked();
	}

	/** Ends all processes, and leaves the commands, events and logs in reports/. */
	async end(): Promise<void> {
		await this.everyone((site) => site.kill());
		const lines = this.sites.flatMap((site) =>
			site.history.map((line) => `${site.organization} ${JSON.stringify(line)}\n`),
		);
		await saveTranscript(lines, `accidents-${this.sites.length}.txt`);
		await this.#network.remove();
	}
}
