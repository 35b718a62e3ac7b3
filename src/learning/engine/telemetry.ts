/**
 * Keeps ONNX Runtime from reporting to its makers, and from storing a device id and events for them. It
 * decides once, at the first session of a process.
 *
 * Native code sees what the main thread sets, not what a worker does: a program whose workers train calls
 * this before it starts them.
 */
export function disableTelemetry(): void {
	process.env.ORT_DISABLE_TELEMETRY = "1";
}
