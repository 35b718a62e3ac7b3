/** rsyslogd and Alertmanager on loopback, until the test ends. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { freePort } from "#node/network/freePort.ts";
import { CERTIFICATE, KEY } from "#test/node/integrations/alerts/receivers.ts";

const env = { PATH: `${process.env.PATH}:/usr/sbin` };

export const isSkipped = ["rsyslogd", "prometheus-alertmanager"]
	.map((program) => spawnSync(program, ["--help"], { env }))
	.some(({ error }) => error);

async function serve(program: string, args: string[]): Promise<void> {
	const child = spawn(program, args, { env, stdio: ["ignore", "ignore", "inherit"] });
	await once(child, "spawn");
	onTestFinished(() => void child.kill("SIGKILL"));
}

/** Its TLS port demands a client certificate, and needs the OpenSSL driver (Debian: rsyslog-openssl). */
export async function startRsyslog(directory: string) {
	const [plainPort, tlsPort] = [await freePort(), await freePort()];
	const [configuration, output] = [join(directory, "rsyslog.conf"), join(directory, "syslog")];
	await writeFile(output, "");
	await writeFile(
		configuration,
		`global(workDirectory="${directory}" net.enableDNS="off" localHostname="collector"
			defaultNetstreamDriverCAFile="${CERTIFICATE}" defaultNetstreamDriverCertFile="${CERTIFICATE}"
			defaultNetstreamDriverKeyFile="${KEY}")
		module(load="imtcp")
		input(type="imtcp" name="plain" address="127.0.0.1" port="${plainPort}")
		input(type="imtcp" name="tls" address="127.0.0.1" port="${tlsPort}"
			streamDriver.name="ossl" streamDriver.mode="1" streamDriver.authMode="x509/certvalid")
		template(name="fields" type="string" string="%inputname% %protocol-version% %pri-text% %msgid%|%msg%\\n")
		if $app-name == "althing" then action(type="omfile" file="${output}" template="fields")\n`,
	);
	await serve("rsyslogd", ["-n", "-iNONE", "-f", configuration]);
	/** Each as the header's fields, as rsyslog has parsed them, and the text. */
	const messages = async () =>
		(await readFile(output, "utf8"))
			.split("\n")
			.slice(0, -1)
			.map((line) => line.split("|"));
	return { plainPort, tlsPort, messages };
}

export async function startAlertmanager(directory: string) {
	const address = `127.0.0.1:${await freePort()}`;
	const configuration = join(directory, "alertmanager.yaml");
	await writeFile(configuration, "route: { receiver: nobody }\nreceivers: [{ name: nobody }]\n");
	await serve("prometheus-alertmanager", [
		`--config.file=${configuration}`,
		`--storage.path=${directory}`,
		`--web.listen-address=${address}`,
		"--cluster.listen-address=",
		"--log.level=error",
	]);
	const url = `http://${address}`;
	async function active(): Promise<string[]> {
		const alerts = (await (await fetch(`${url}/api/v2/alerts`)).json()) as {
			labels: { alertname: string };
		}[];
		return alerts.map(({ labels }) => labels.alertname).sort();
	}
	return { url, active };
}
