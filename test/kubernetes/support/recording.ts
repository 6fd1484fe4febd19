import { pendingReasons } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { Recorder } from "../../../src/kubernetes/recording/recorder.js";
import type { ObjectCluster } from "./object-cluster.js";

/** Records the present leader of a cluster, as a replica does. */
export function record(cluster: ObjectCluster, directory: string, maxBytes = 2 ** 30) {
  const { shim } = cluster;
  const notices: string[] = [];
  const recorder = new Recorder(shim, { directory, maxBytes }, (text, level = "warn") =>
    notices.push(`${level}: ${text}`),
  );
  shim.onCall = (call) => recorder.addCall(call);
  shim.book.onNode = (node) => recorder.addNode(node);
  shim.book.onNamespace = (namespace) => recorder.addNamespace(namespace);
  const react = shim.react.bind(shim);
  shim.react = (...args) => {
    const actions = react(...args);
    recorder.afterReaction();
    if (!shim.isBusy) recorder.addReasons(pendingReasons(shim, shim.book.now));
    return actions;
  };
  cluster.wait(0);
  return { recorder, notices, flush: () => recorder.flush() };
}
