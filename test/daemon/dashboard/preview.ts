/**
 * For work on the dashboard's pages: `npm run dashboard -- COMMAND`.
 *
 * - `serve` keeps a federation with a few jobs running until it is interrupted. SIGHUP builds the node anew and
 *   restarts the dashboard's node on its data.
 * - `pictures [ADDRESS...] [--role ROLE] [--looks light,dark,phone] [--no-axe] [--out DIRECTORY]` takes pictures of
 *   `web/` as it is now and writes axe's report. An address is such as `jobs/ID`; default: every page. It uses the
 *   federation of `serve`, or else founds one.
 * - `readme` trains a model among three organizations, and replaces the README's picture with its page.
 *
 * With `--study`, the federation has clinical tables, a completed study and a waiting one, instead of trainings.
 * `pictures` then also shows the study's Word report in LibreOffice.
 */
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, readFile, realpath, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { z } from "zod";
import { ADMIN_TOKEN_FILE, SOCKET_NAME } from "#node/api/paths.ts";
import { roles } from "#node/api/roles.ts";
import { createRpcClient, type RpcClient } from "#node/rpc/client.ts";
import buildPackage from "#scripts/builtPackage.ts";

const REPORTS = join(import.meta.dirname, "../../../reports/dashboard");
/** Points to the data directory of the dashboard's node while `serve` runs. */
const SERVED = join(REPORTS, "node");

const { values, positionals } = parseArgs({
	allowPositionals: true,
	allowNegative: true,
	options: {
		role: { type: "string", default: "admin" },
		looks: { type: "string", default: "light,dark,phone" },
		axe: { type: "boolean", default: true },
		study: { type: "boolean", default: false },
		out: { type: "string", default: REPORTS },
	},
});
const [command, ...addresses] = positionals;

async function withFederation(work: (directory: string) => Promise<void>): Promise<void> {
	const { completeJob, foundFederation, proposeJob } = await import("./federation.ts");
	const { foundClinics } = await import("./clinics.ts");
	const { completeStudy, proposeStudy } = await import("./study.ts");
	await buildPackage();
	const fleet = await (values.study ? foundClinics() : foundFederation());
	const node = fleet.node(values.study ? 2 : 0);
	process.on("SIGHUP", async () => {
		await node.stop();
		await buildPackage();
		await node.start();
		console.log("restarted");
	});
	try {
		if (values.study) {
			const job = await proposeStudy(fleet, "hormone-therapy");
			await completeStudy(fleet, job);
			console.log("completed", job);
			console.log("proposed", await proposeStudy(fleet, "hormone-therapy-revised"));
		} else {
			console.log("completed", await completeJob(fleet, { name: "digits-baseline", rounds: 10, epsilon: 6 }));
			console.log("completed", await completeJob(fleet, { name: "digits-strict", rounds: 8, epsilon: 2 }));
			console.log("proposed", await proposeJob(fleet, { name: "digits-longer", rounds: 30, epsilon: 8 }));
		}
		await work(node.directory);
	} finally {
		await fleet.end();
	}
}

async function serve(directory: string): Promise<void> {
	await rm(SERVED, { force: true });
	await symlink(directory, SERVED);
	console.log(`Process ${process.pid} serves. For a link: npx althing --data-dir ${directory} dashboard`);
	await Promise.race([once(process, "SIGINT"), once(process, "SIGTERM")]);
	await rm(SERVED);
}

async function connect(directory: string): Promise<RpcClient> {
	const token = (await readFile(join(directory, ADMIN_TOKEN_FILE), "utf8")).trim();
	return createRpcClient({ endpoint: { socketPath: join(directory, SOCKET_NAME) }, token });
}

async function retakeReadmePicture(): Promise<void> {
	const { pictureJob, withFlightModel } = await import("./readmePicture.ts");
	await buildPackage();
	await withFlightModel(async (directory) => {
		const admin = await connect(directory);
		const { token } = await admin.call("token.create", { name: "analyst", role: "data_scientist" });
		await pictureJob(createRpcClient({ endpoint: { socketPath: join(directory, SOCKET_NAME) }, token }));
	});
}

async function pictures(directory: string): Promise<void> {
	const { pictureWordReport, takePictures } = await import("./pictures.ts");
	const client = await connect(directory);
	const role = z.enum(roles).parse(values.role);
	const looks = z.array(z.enum(["light", "dark", "phone"])).parse(values.looks.split(","));
	const faults = await takePictures(client, { ...values, role, looks, addresses });
	const completed = (await client.call("job.list", {})).jobs.findLast(({ state }) => state === "completed");
	if (values.study && completed) await pictureWordReport(client, completed.id, values.out);

	console.log([...faults, `${faults.length} faults`].join("\n"));
	if (faults.length > 0) process.exitCode = 1;
}

await mkdir(REPORTS, { recursive: true });
if (z.enum(["serve", "pictures", "readme"]).parse(command) === "serve") await withFederation(serve);
else if (command === "readme") await retakeReadmePicture();
else if (existsSync(join(SERVED, SOCKET_NAME))) await pictures(await realpath(SERVED));
else await withFederation(pictures);
