/** What an operator does with the running service. Each check throws on failure. */
import assert from "node:assert/strict";
import { INPUTS } from "../sentCode.ts";
import { COMPRESSIONS, STATISTICS_FILES } from "./inputs.ts";
import { readCommands } from "./manual.ts";
import type { Server } from "./server.ts";

const RUNTIME = "/usr/lib/althing/runtime/node";
const AGES = "--columns age --default-bounds 0,120";

export async function assertConfined(server: Server): Promise<void> {
	const pid = await server.show("MainPID");
	const status = await server.run(`sudo cat /proc/${pid}/status`);
	const uid = await server.run("id -u althing");
	for (const line of [`Uid:\\s+${uid}\\s`, "CapBnd:\\s+0+$", "NoNewPrivs:\\s+1$", "Seccomp:\\s+2$"])
		assert.match(status, new RegExp(`^${line}`, "m"));
	assert.match(await server.run(`sudo cat /proc/${pid}/cmdline`), /--max-semi-space-size=4/);
	assert.equal(await server.run("sudo find /var/lib/althing ! -user althing"), "");
}

/** The manual's first training, by an ordinary user. The variable answers its one question. */
export async function trainWithoutService(server: Server): Promise<void> {
	const [command, ...others] = readCommands("install.md", "Train a first model");
	assert.match([command!.trim(), ...others].join("\n"), /^althing train [^\n]*$/);
	await server.run(`export ALTHING_PASSPHRASE='only for this trial'\n${command}\ntest -s model/model.onnx`);
}

/** Drafts a file's schema with these options, registers the file, and returns its number of rows. */
async function register(server: Server, file: string, options: string): Promise<number> {
	const name = file.replace(".", "-");
	await server.run(`sudo althing data describe /srv/althing/${file} ${options} --output ${name}.yaml`);
	return (await server.ask(`data add ${name} /srv/althing/${file} --schema ${name}.yaml`)).rows;
}

export async function registerEachFormat(server: Server): Promise<void> {
	const [commands] = readCommands("deploy.md", "Let the service read your files");
	await server.run(`${commands}
		sudo cp -r ${INPUTS}/{table.*,ward.*,scans} /srv/althing
		sudo chown -R althing: /srv/althing/scans
		sudo althing encoder add ${INPUTS}/encoder`);

	const rows = Number(await server.run(`wc -l <${INPUTS}/table.csv`)) - 1;
	for (const file of ["table.csv", "table.xlsx", "table.parquet"])
		assert.equal(await register(server, file, AGES), rows, file);
	assert.equal(await register(server, "table.jsonl", AGES), 50);
	for (const file of STATISTICS_FILES)
		assert.equal(await register(server, file, "--columns born --bounds born=1890-01-01,2030-12-31"), 4, file);
	assert.equal(await register(server, "scans", "--categories label=normal,pneumonia"), COMPRESSIONS.length);
}

/** The server is this machine's PostgreSQL, whose files are mounted below /host. */
export async function registerPostgresTable(server: Server): Promise<void> {
	await server.run(`export LD_LIBRARY_PATH=/host/usr/lib/$(uname -m)-linux-gnu
		bin=$(echo /host/usr/lib/postgresql/*/bin)
		$bin/initdb --no-sync --auth=trust --username=reader database
		echo 'CREATE TABLE visits AS SELECT generate_series(20, 79) AS age' | $bin/postgres --single -D database postgres
		$bin/pg_ctl --pgdata=database --log=database.log --options='-k /tmp' start`);
	await server.run(`echo '{ user: reader, password: unused }' |
		sudo install -m 0600 -o althing /dev/stdin /etc/althing/reader.yaml`);
	const source = "postgres://127.0.0.1:5432/postgres --table visits --credentials /etc/althing/reader.yaml";
	assert.equal((await server.ask(`data add visits ${source} --schema table-jsonl.yaml`)).rows, 60);
	await server.run('kill "$(head -1 database/postmaster.pid)"');
}

/** Without root, nothing copies a file that the unit hides. The refusal must say so, and its remedy must work. */
export async function followHiddenFileAdvice(server: Server): Promise<void> {
	for (const [index, folder] of ["/home", "/tmp", "/var/tmp"].entries()) {
		const name = `hidden-${index}`;
		const add = (path: string) =>
			`sudo -u althing althing --data-dir /var/lib/althing data add ${name} ${path} --schema table-jsonl`;
		const path = `'${folder}/ward ${index}.csv'`;
		await server.run(`(echo age; seq ${30 + index} 60) | sudo install -m 0644 /dev/stdin ${path}`);

		const refusal = await server.runFailing(add(path));
		const [, hidden, remedy, copy] =
			/unit hides (\S+) from it.*`(.*)`, and use (.*) instead/.exec(refusal) ?? [];
		assert.equal(hidden, folder, refusal);
		await server.run(`${remedy}\n${add(copy!)}`);
	}
}

/** A removal without root's rights, as in the dashboard, must destroy the copy from inside the unit's sandbox. */
export async function removeCopiedDataset(server: Server): Promise<void> {
	await server.run("(echo age; seq 70 110) >copied.csv");
	const { path } = await server.ask("data add copied copied.csv --schema table-jsonl");
	assert.match(path, /^\/var\/lib\/althing-copies\//);
	await server.run(`sudo test -s ${path}
		sudo -u althing althing --data-dir /var/lib/althing data rm copied
		sudo test ! -s ${path}`);
}

export async function writeReport(server: Server): Promise<void> {
	const [{ job }] = (await server.ask("model ls")).models;
	await server.run(`sudo althing job report ${job} --out model.pdf`);
	assert.equal(await server.run("sudo head -c 5 model.pdf"), "%PDF-");
}

export async function fetchDashboard(server: Server): Promise<void> {
	const [link] = /^http:\S+/m.exec(await server.run("sudo althing dashboard")) ?? [];
	const download = (url: string | URL) =>
		server.run(`${RUNTIME} -e 'fetch("${url}").then(async (answer) =>
			console.log(answer.status, (await answer.text()).slice(0, 10_000)))'`);
	const page = await download(link!);
	const script = /<script[^>]* src="([^"]+)"/.exec(page)?.[1];
	assert.ok(script, page);
	assert.match(await download(new URL(script, link)), /^200 .{1000}/s);
}

export async function runRelay(server: Server): Promise<void> {
	await server.run(`cp ${INPUTS}/*.pem .`);
	for (const commands of readCommands("deploy.md", "Run a relay", { FEDERATION_ID: "5a".repeat(32) }))
		await server.run(commands);
	await server.waitFor("true </dev/tcp/127.0.0.1/443");
	await server.run("sudo systemctl disable --now althing-relay");
}

/** Links stand in for npm's installation, which needs a registry. */
export async function runNpmUnit(server: Server): Promise<void> {
	await server.run(`sudo systemctl stop althing
		sudo mkdir -p /opt/althing/node_modules/.bin
		sudo ln -s /usr/lib/althing /opt/althing/node_modules/althing
		sudo ln -s ${RUNTIME} /opt/althing/node_modules/.bin/node
		sudo cp /opt/althing/node_modules/althing/configs/althing.service /etc/systemd/system/
		sudo systemctl daemon-reload
		sudo systemctl start althing`);
	await server.waitFor("sudo althing status");
	assert.match(await server.show("ExecStart"), /\/opt\/althing/);
	await assertConfined(server);
	await server.run(`sudo systemctl stop althing
		sudo rm -r /opt/althing /etc/systemd/system/althing.service
		sudo systemctl daemon-reload
		sudo systemctl start althing`);
	await server.waitFor("sudo althing status");
}
