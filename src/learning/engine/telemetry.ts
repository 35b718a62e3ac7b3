/**
 * Disables ONNX Runtime's telemetry, including its stored device id and events. The runtime reads the setting
 * once, at the first session of a process.
 *
 * Native code only sees environment variables set on the main thread. A program that trains on workers must
 * call this before it starts them.
 */
export function disableTelemetry(): void {
	process.env.ORT_DISABLE_TELEMETRY = "1";
}
