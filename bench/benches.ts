/** The list of benchmarks, by the name that `npm run bench` accepts. */
import type { Bench, OptionValue } from "./bench.ts";

export type AnyBench = Bench<Record<string, OptionValue>>;

/** Each is loaded on demand, because it imports the code that it measures. */
export const benches: Readonly<Record<string, () => Promise<AnyBench>>> = {
	secagg: async () => (await import("./aggregation/secagg.ts")).secagg as unknown as AnyBench,
	members: async () => (await import("./members/members.ts")).members as unknown as AnyBench,
	"reduce-scatter": async () =>
		(await import("./aggregation/reduceScatter.ts")).reduceScatter as unknown as AnyBench,
	decisions: async () => (await import("./aggregation/decisions.ts")).decisions as unknown as AnyBench,
	adversary: async () => (await import("./adversary/adversary.ts")).adversary as unknown as AnyBench,
	round: async () => (await import("./daemons/round.ts")).round as unknown as AnyBench,
	"first-round": async () => (await import("./daemons/firstRound.ts")).firstRound as unknown as AnyBench,
	trees: async () => (await import("./trees/accuracy.ts")).treeAccuracy as unknown as AnyBench,
	untuned: async () => (await import("./training/untuned.ts")).untuned as unknown as AnyBench,
	corpus: async () => (await import("./corpus/corpus.ts")).corpus as unknown as AnyBench,
	tables: async () => (await import("./tables/tables.ts")).tables as unknown as AnyBench,
	accuracy: async () => (await import("./tables/exact/accuracy.ts")).accuracy as unknown as AnyBench,
	embeddings: async () => (await import("./embeddings/embeddings.ts")).embeddings as unknown as AnyBench,
	mnist: async () => (await import("./training/mnist.ts")).mnist as unknown as AnyBench,
	"mnist-distant": async () =>
		(await import("./training/mnistDistant.ts")).mnistDistant as unknown as AnyBench,
	"exact-distant": async () =>
		(await import("./training/exactDistant.ts")).exactDistant as unknown as AnyBench,
	"time-to-model": async () =>
		(await import("./training/timeToModel/timeToModel.ts")).timeToModel as unknown as AnyBench,
	forecast: async () => (await import("./privacy/forecast.ts")).forecastBench as unknown as AnyBench,
	study: async () => (await import("./studies/study.ts")).study as unknown as AnyBench,
	exploring: async () => (await import("./studies/exploring/exploring.ts")).exploring as unknown as AnyBench,
	forty: async () => (await import("./studies/forty/forty.ts")).forty as unknown as AnyBench,
	coverage: async () => (await import("./studies/coverage.ts")).coverage as unknown as AnyBench,
	metrics: async () => (await import("./metrics/metrics.ts")).metrics as unknown as AnyBench,
	"noised-validation": async () =>
		(await import("./metrics/noisedValidation.ts")).noisedValidation as unknown as AnyBench,
	validation: async () => (await import("./metrics/validation.ts")).validation as unknown as AnyBench,
	imputation: async () => (await import("./studies/imputation.ts")).imputation as unknown as AnyBench,
	audit: async () => (await import("./privacy/audit.ts")).audit as unknown as AnyBench,
	timing: async () => (await import("./privacy/timing.ts")).timing as unknown as AnyBench,
	kernel: async () => (await import("./privacy/kernel/kernel.ts")).kernel as unknown as AnyBench,
	compression: async () => (await import("./training/compression.ts")).compression as unknown as AnyBench,
	"narrow-ring": async () =>
		(await import("./training/narrowRing/narrowRing.ts")).narrowRing as unknown as AnyBench,
	gpu: async () => (await import("./training/gpu/gpu.ts")).gpu as unknown as AnyBench,
	heterogeneity: async () =>
		(await import("./training/heterogeneity.ts")).heterogeneity as unknown as AnyBench,
	folders: async () => (await import("./data/folders.ts")).folders as unknown as AnyBench,
	registration: async () => (await import("./data/registration.ts")).registration as unknown as AnyBench,
	robustness: async () => (await import("./robustness/robustness.ts")).robustness as unknown as AnyBench,
	crashes: async () => (await import("./daemons/crashes.ts")).crashes as unknown as AnyBench,
	"fast-kills": async () =>
		(await import("./daemons/fastKills/fastKills.ts")).fastKills as unknown as AnyBench,
	jobs: async () => (await import("./daemons/jobs.ts")).jobs as unknown as AnyBench,
	large: async () => (await import("./daemons/large.ts")).large as unknown as AnyBench,
	mpc: async () => (await import("./computing/mpc.ts")).mpc as unknown as AnyBench,
	conformance: async () => (await import("./conformance.ts")).conformance as unknown as AnyBench,
	psi: async () => (await import("./computing/psi.ts")).psi as unknown as AnyBench,
	linkage: async () => (await import("./linkage/linkage.ts")).linkage as unknown as AnyBench,
	"vertical-trees": async () =>
		(await import("./trees/verticalTrees.ts")).verticalTrees as unknown as AnyBench,
	plan: async () => (await import("./computing/plan.ts")).plan as unknown as AnyBench,
	mutations: async () => (await import("./mutations/mutations.ts")).mutations as unknown as AnyBench,
	defaults: async () => (await import("./daemons/defaults.ts")).defaults as unknown as AnyBench,
	history: async () => (await import("./history/history.ts")).history as unknown as AnyBench,
	steady: async () => (await import("./daemons/steady.ts")).steady as unknown as AnyBench,
	consortium: async () =>
		(await import("./daemons/consortium/consortium.ts")).consortium as unknown as AnyBench,
	peers: async () => (await import("./peers/peers.ts")).peers as unknown as AnyBench,
};

export function loadAllBenches(): Promise<AnyBench[]> {
	return Promise.all(Object.values(benches).map((load) => load()));
}
