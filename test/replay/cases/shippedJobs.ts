/** One case for every file in configs/jobs: the shipped job, shortened to a few rounds over small tables. */
import { readdirSync, readFileSync } from "node:fs";
import { parse } from "yaml";
import { catalog } from "#src/data/catalog.ts";
import { type Case, type CaseOptions, type JobFile, jobCase, merged } from "./case.ts";
import { COMMON_ROWS, patients, shipped, type Tables } from "./tables.ts";

const FOLDER = new URL("../../../configs/jobs/", import.meta.url);
const ROUNDS = 2;

const TABLES = new Map<string, Tables>([
	["patients", patients],
	...[...catalog.keys()].map((name): [string, Tables] => [name, shipped(name)]),
]);

const JOINED = { isJoined: true, changes: { data: { records: COMMON_ROWS } } };
const joined = (changes: JobFile) => ({ ...JOINED, changes: merged(JOINED.changes, changes) });

/** What a job needs beyond two rounds among three members. */
const NEEDS: Readonly<Record<string, CaseOptions & { readonly changes?: JobFile }>> = {
	"breast-cancer-encrypted": { ...joined({ training: { steps: 2, batch: 32 } }), isSlow: true },
	"breast-cancer-vertical": joined({ training: { epochs: 1, batch: 16 } }),
	"breast-cancer-vertical-trees": joined({ model: { trees: 3 } }),
	"mpc-joined-correlation": JOINED,
	"digits-adaptive-noise": { changes: { training: { rounds: 8 } } },
	"digits-buffered": { movesShares: false },
	"digits-clear": { members: 4 },
	"digits-clustered": { changes: { personalization: { jointRounds: 1 } } },
	"digits-correlated-noise": { changes: { training: { rounds: 5 }, privacy: { minimumSeparation: 2 } } },
	"digits-organizations": { steps: 2 },
	"digits-reputation": { members: 7, isSlow: true },
	"digits-secret-sharing": { members: 5, isSlow: true, changes: { training: { rounds: 1 } } },
	"digits-selection": { members: 4, movesShares: false },
	"letter-recognition-utility": { members: 5, movesShares: false },
	"mnist10k-convolutional": { isSlow: true },
	"mnist10k-five-million": { isSlow: true, changes: { training: { rounds: 1 } } },
	"mnist10k-shallow": { isSlow: true },
	"mnist10k-small-steps": { isSlow: true },
	mnist10k: { isSlow: true },
	"mpc-logistic-regression": { isSlow: true },
	"mpc-perceptron": { isSlow: true, changes: { program: { steps: 2 } } },
	"mpc-scoring": { isSlow: true },
	"psi-multi-pass": {
		changes: { keys: { separator: ";", fields: [{ kind: "id" }, { kind: "date" }] } },
	},
};

/** Its statement discloses the number of rounds and the lengths of their sums, so one record may change every message. */
const WITHOUT_CASE = "breast-cancer-exact.yaml";

export const shippedJobCases: readonly Case[] = readdirSync(FOLDER)
	.filter((name) => name !== WITHOUT_CASE)
	.map((fileName) => {
		const name = fileName.replace(/\.yaml$/, "");
		const file = parse(readFileSync(new URL(fileName, FOLDER), "utf8"));
		const { changes = {}, ...options } = NEEDS[name] ?? {};
		const shortened = merged(
			file,
			file.training?.rounds === undefined ? {} : { training: { rounds: ROUNDS } },
		);
		const members = /^(garbled|psi)|encrypted/.test(name) ? 2 : 3;
		// Without noise there is no distance to measure, only messages and states to compare.
		const only = file.privacy?.mechanism === "none" ? /first|training record with extreme|cap/ : /./;
		return jobCase(`configs/jobs/${name}`, TABLES.get(file.data.set)!, merged(shortened, changes), {
			members,
			only,
			...options,
		});
	});
