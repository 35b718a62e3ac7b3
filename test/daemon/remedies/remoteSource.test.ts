/** Training on a bucket, which needs real sockets. */
import { afterAll, beforeAll } from "vitest";
import { mockBucket } from "../../node/data/s3/mockBucket.ts";
import { Fleet } from "../fleet.ts";
import { generatePatients, openWithPatients } from "./patients.ts";
import { type Case, followRemedies } from "./remedy.ts";

const QUICK = "--epsilon 1 --model logistic_regression";

const CASES: readonly Case[] = [
	{
		name: "a remote source",
		before: [
			async (shell) => {
				const { folder } = await mockBucket({ "visits/patients.csv": generatePatients() });
				shell.variables.LOGIN = folder.credentialsFile;
			},
		],
		mistake: `althing train s3://lake/visits/ --label died --schema schema.yaml ${QUICK}`,
		code: "data.bad_address",
		remedy: (message) => [
			`${message.findCommand("data add")} "$NAME" s3://lake/visits/ --credentials "$LOGIN" --schema schema.yaml`,
			`althing train --data "$NAME" ${QUICK}`,
		],
		check: "test -f model/model-card.md",
	},
];

let fleet: Fleet;
beforeAll(async () => {
	fleet = await Fleet.start(1, () => ({ data: { streaming: { remote: {} } } }));
});
afterAll(() => fleet?.end());

followRemedies(CASES, () => openWithPatients(fleet.nodes));
