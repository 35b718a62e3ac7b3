// Added to the build that scripts/record-wire.ts records. Each daemon appends what it sends to `sent.jsonl` in its data
// directory. Payloads are left out.
import { appendFileSync } from "node:fs";
import { join } from "node:path";

function note(entry, body) {
	const directory = process.argv[process.argv.indexOf("--data-dir") + 1];
	const line = JSON.stringify({ ...entry, body: Buffer.from(body).toString("base64") });
	appendFileSync(join(directory, "sent.jsonl"), `${line}\n`);
}

export function tap({ prototype: network }, { prototype: wire }) {
	const { send, request, announce } = network;
	network.send = function (to, name, packet, options) {
		note({ way: "message", name, from: this.self, to }, packet.body);
		return send.call(this, to, name, packet, options);
	};
	network.request = async function (to, name, packet, options) {
		note({ way: "request", name, from: this.self, to }, packet.body);
		const answer = await request.call(this, to, name, packet, options);
		note({ way: "response", name, from: to, to: this.self }, answer.body);
		return answer;
	};
	network.announce = function (name, body) {
		note({ way: "announcement", name, from: this.self }, body);
		return announce.call(this, name, body);
	};
	const { write } = wire;
	wire.write = function (bytes) {
		// Payload streams share this class. A control stream begins with a hello or its answer.
		const isControl = this.isControl ?? [1, 2].includes(bytes[4]);
		this.isControl = isControl;
		if (isControl && bytes.length < 4096) note({ way: "frame", name: String(bytes[4]) }, bytes.subarray(4));
		return write.call(this, bytes);
	};
}
