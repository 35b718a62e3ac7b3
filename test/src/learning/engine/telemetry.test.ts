import { InferenceSession } from "onnxruntime-node";
import { expect, onTestFinished, test, vi } from "vitest";
import { createSession } from "#src/learning/engine/onnxSession.ts";

test("telemetry is off before the runtime is asked for a session, whatever the environment said", async () => {
	vi.stubEnv("ORT_DISABLE_TELEMETRY", "0");
	// The real one would report, were this test to fail.
	const create = vi.spyOn(InferenceSession, "create").mockImplementation(async () => {
		throw new Error(`disabled: ${process.env.ORT_DISABLE_TELEMETRY}`);
	});
	onTestFinished(() => {
		create.mockRestore();
		vi.unstubAllEnvs();
	});
	await expect(createSession(new Uint8Array(), 1)).rejects.toThrow("disabled: 1");
});
