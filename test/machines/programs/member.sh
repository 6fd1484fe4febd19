# A member that records its life in a folder: member.sh FOLDER SECONDS
# The kernel's file locks show whether another process still has its devices or its rank.
cd "$1" || exit 1
note() { echo "$1 $GANGER_JOB $GANGER_ATTEMPT $RANK $GANGER_MACHINE" >> events; }
note start
for lock in "$GANGER_JOB.$RANK" $(tr , '\n' <<< "$CUDA_VISIBLE_DEVICES" | sed "s/^/$GANGER_MACHINE./"); do
  exec {fd}> "$lock.lock"
  flock -n "$fd" || note conflict
done
# Like a training job, it cannot work without its peers.
until [ "$(grep -c "^start $GANGER_JOB $GANGER_ATTEMPT " events)" -ge "$WORLD_SIZE" ]; do sleep 0.1; done
sleep "$2"
note end
