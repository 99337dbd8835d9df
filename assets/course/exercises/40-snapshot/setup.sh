set_aside /root/mine.db /root/scratch
