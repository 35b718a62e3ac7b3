/** The jobs of the techniques that lostDisk.test.ts does not run, before and after a restore. */
import { rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { backUp } from "../../node/backup/backup.ts";
import { restore } from "../../node/backup/restore.ts";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import { INITIAL_TECHNIQUES } from "../../node/config/techniques.ts";
import { digitsJob, digitsSlice, Fleet } from "../daemon/fleet.ts";
import { differences, ROUND_STATISTICS, readOnlyAnswers } from "../daemon/readOnlyAnswers.ts";
import { runOn } from "../machines.ts";

const EXACT = { privacy: { mechanism: "none" } };
const AVERAGED = { algorithm: "fedavg", rounds: 2, localLearningRate: 0.2, localBatch: 32 };
const MODEL = { ...digitsJob(), ...EXACT, training: AVERAGED, aggregation: { updateNormBound: 4 } };
const MEAN = {
	data: { set: "people" },
	program: { name: "mean", column: "age", bounds: [0, 110] },
	privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 },
};
const PSI = { ...EXACT, technique: "psi", data: { set: "people", maximumRecords: 100 } };
const SPECS = {
	gossip: { ...MODEL, training: { ...AVERAGED, schedule: "gossip", gossip: { degree: 2 } } },
	shares: { ...MODEL, robustness: { mode: "secret_sharing", rule: "coordinate_median", attackers: 1 } },
	mpc: { ...MEAN, technique: "secure_mpc", protocol: "secret_sharing" },
	encrypted: { ...MEAN, technique: "homomorphic_encryption" },
	"psi-of-all": { ...PSI, protocol: "multi_party" },
};

it("restores the jobs of other techniques, without the data files", async () => {
	const policy = {
		techniques: [...INITIAL_TECHNIQUES, "psi", "homomorphic_encryption"],
		exactResultsPerYear: 100,
	};
	const fleet = await Fleet.start(3, () => ({ policy }));
	onTestFinished(() => fleet.end());
	await fleet.found({
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
		dataRequirements: { minimumRecords: 10 },
	});
	const fileOf = (set: string, index: number) => join(fleet.base, `${set}-${index}.csv`);
	for (const [index, node] of fleet.nodes.entries()) {
		const [digits, path] = [fileOf("digits", index), fileOf("people", index)];
		await writeFile(digits, digitsSlice(index, 3));
		await addDataset(node.client, { name: "digits-8x8", path: digits, description: "digits-8x8" });
		await writeFile(
			path,
			["id,age", ...Array.from({ length: 40 }, (_, i) => `p${i + index},${i}`)].join("\n"),
		);
		const features = { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 110] } } };
		const description = { name: "people", key: "id", label: { kind: "none" }, features };
		await node.call("data.add", { name: "people", path, description } as never);
	}
	const node = fleet.node(1);
	const from = [fleet.node(0).peer, node.peer];
	const job: string[] = [];
	for (const [name, spec] of Object.entries({ ...SPECS, psi: { ...PSI, data: { ...PSI.data, from } } })) {
		const { id } = await fleet.node(0).call("job.submit", { spec: { ...spec, name } as never });
		await node.untilCompleted(id);
		job.push(id);
	}
	const asked = { job, "job.report format": ["csv"], "job.rounds first": [0] };
	const answers = () =>
		readOnlyAnswers(node.client, asked, /^(job\.(show|status|rounds|report)|model\.show)/);
	const before = await answers();
	const backup = join(fleet.base, "backup");
	await runOn(node.directory, () => backUp(node.directory, backup));
	await Promise.all(fleet.nodes.map((one) => one.kill()));
	await rm(node.directory, { recursive: true });
	const files = [fileOf("digits", 1), fileOf("people", 1)];

	for (const file of files) await rename(file, `${file}.lost`);
	const { losses } = await runOn(node.directory, () =>
		restore({ backup, dataDirectory: node.directory, passphrase: fleet.passphrase }),
	);
	for (const file of files) await rename(`${file}.lost`, file);
	await node.start();

	expect(losses.map(({ subject }) => subject)).toContain("PSI files");
	expect(differences(before, await answers()).filter((line) => !ROUND_STATISTICS.test(line))).toEqual([]);
});
